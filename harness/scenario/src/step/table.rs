//! The macro for the tables of steps in `mod.rs`.

use rehearse_nomad::target::Capability;

use crate::pick::AgentSelector;

/// What a table says about a step, without the steps inside it.
pub(super) trait Entry {
    fn own_needs(&self) -> Vec<Capability>;
    fn own_jobs(&self) -> Vec<String>;
    fn own_agents(&mut self) -> Option<&mut AgentSelector>;
    fn is_disturbing(&self) -> bool;
    fn can_be_interrupted(&self) -> bool;
}

/// Generates an enum from each table. An entry has the step's data, its syntax in scripts if it has its own
/// (`as`), and:
///
/// - `needs`, optional: what the cluster must have.
/// - `interruptible: false`, optional: a fault that was injected half-way could not be healed, and steps that contain
///   others stop by themselves.
/// - `disturbs: true`, optional: the step disturbs the cluster, so it can be the reason why a scenario fails.
///   `soak --shrink` tries to leave out such steps.
/// - `agents`, optional: the field that chooses agents. It is adapted if the scenario runs with the user's jobs.
/// - `jobs`, optional: the IDs of the jobs that it refers to. A scenario ignores the user's jobs if one of its steps
///   still refers to the sample job after they have replaced it.
/// - `does`: the implementation.
/// - `says`: the description in logs and reports.
macro_rules! steps {
    (($scene:ident, $place:ident, $f:ident) $([$(#[$about:meta])* $vis:vis enum $table:ident] $(
        $(#[$doc:meta])* $name:ident
        $({ $($(#[$of:meta])* $field:ident: $kind:ty,)+ })?
        $(($whole:ident: $type:ty))?
        $(as $form:path)?,
        $(needs: $needs:expr,)?
        $(interruptible: $interruptible:literal,)?
        $(disturbs: $disturbs:literal,)?
        $(agents: $agents:expr,)?
        $(jobs: $jobs:expr,)?
        does: $does:expr,
        says: $says:expr;
    )+)+) => {
        /// The syntax of all kinds of steps.
        pub const FORMS: &[StepSyntax] = &[$($($($form,)?)+)+];

        /// Returns whether the step with this name in scripts disturbs the cluster.
        pub(crate) fn disturbs_cluster(name: &str) -> bool {
            let all: &[(&[StepSyntax], &[bool])] = &[$($((&[$($form)?], &[$($disturbs)?]),)+)+];
            let disturbing = all.iter().filter(|(_, disturbs)| disturbs.contains(&true));
            disturbing.flat_map(|(forms, _)| *forms).any(|form| form.name == name)
        }

        $(
        $(#[$about])*
        #[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
        #[serde(rename_all = "kebab-case", tag = "step")]
        $vis enum $table {
            $($(#[$doc])* $name $({ $($(#[$of])* $field: $kind,)+ })? $(($type))?,)+
        }

        impl $table {
            /// Runs the step. Returns what was observed at the end.
            #[allow(unused_variables, reason = "only steps with others inside need their position")]
            async fn run(&self, $scene: &StepContext<'_>, $place: &StepPosition) -> Result<String, StepError> {
                match self {
                    $(Self::$name $({ $($field,)+ })? $(($whole))? => $does,)+
                }
            }
        }

        #[allow(unused_variables, reason = "each part of an entry uses only some fields")]
        impl table::Entry for $table {
            fn own_needs(&self) -> Vec<Capability> {
                let mut needs = Vec::new();
                match self {
                    $(Self::$name $({ $($field,)+ })? $(($whole))? => { $(needs.extend($needs);)? })+
                }
                needs
            }

            fn own_jobs(&self) -> Vec<String> {
                let mut jobs = Vec::new();
                match self {
                    $(Self::$name $({ $($field,)+ })? $(($whole))? => {
                        $(jobs.extend($agents.job().map(String::from));)?
                        $(jobs.extend($jobs.into_iter().map(String::from));)?
                    })+
                }
                jobs
            }

            fn own_agents(&mut self) -> Option<&mut AgentSelector> {
                match self {
                    $(Self::$name $({ $($field,)+ })? $(($whole))? => { $(return Some(&mut $agents);)? })+
                }
                None
            }

            fn is_disturbing(&self) -> bool {
                match self {
                    $($(Self::$name { .. } => $disturbs,)?)+
                    _ => false,
                }
            }

            fn can_be_interrupted(&self) -> bool {
                match self {
                    $($(Self::$name { .. } => $interruptible,)?)+
                    _ => true,
                }
            }
        }

        impl fmt::Display for $table {
            #[allow(unused_variables, reason = "descriptions leave out some fields")]
            fn fmt(&self, $f: &mut fmt::Formatter<'_>) -> fmt::Result {
                match self {
                    $(Self::$name $({ $($field,)+ })? $(($whole))? => $says,)+
                }
            }
        }
        )+
    };
}

pub(super) use steps;
