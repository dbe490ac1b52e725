//! The macro for the table of steps in `mod.rs`.

/// Generates [`Step`](super::Step). An entry is a variant with the struct that implements
/// [`Action`](super::Action), and after `as` its syntax, if scripts can write it.
macro_rules! steps {
    ($($(#[$attribute:meta])* $name:ident($action:ty) $(as $form:path)?,)+) => {
        /// A step of a scenario. Its JSON calls it by its name in scripts.
        #[derive(Clone, Debug, PartialEq, serde::Serialize)]
        #[serde(rename_all = "snake_case", tag = "step")]
        pub enum Step {
            $($(#[$attribute])* $name($action),)+
        }

        /// The syntax of all steps that scripts can write.
        pub const FORMS: &[StepSyntax] = &[$($($form,)?)+];

        /// Evaluates an expression with the struct of a step, whichever it is.
        macro_rules! with_action {
            ($step:expr, $bound:ident => $result:expr) => {
                match $step {
                    $(Step::$name($bound) => $result,)+
                }
            };
        }
        use with_action;

        impl Step {
            /// Returns whether the step itself disturbs the cluster.
            pub fn disturbs(&self) -> bool {
                match self {
                    $(Self::$name(_) => <$action>::DISTURBS,)+
                }
            }

            fn can_be_interrupted(&self) -> bool {
                match self {
                    $(Self::$name(_) => <$action>::CAN_BE_INTERRUPTED,)+
                }
            }

            fn changes_jobs(&self) -> bool {
                match self {
                    $(Self::$name(_) => <$action>::CHANGES_JOBS,)+
                }
            }
        }
    };
}

pub(super) use steps;
