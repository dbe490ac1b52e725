//! The macro for the table of probes in `mod.rs`.

/// Generates [`Condition`](super::Condition). An entry is a variant with the struct that implements
/// [`Probe`](super::Probe): in parentheses, or after `=` if the probe has no arguments. If scripts can write it, its
/// syntax follows after `as`, and its topic in the reference after `in`.
macro_rules! probes {
    ($(
        $name:ident $(($module:ident::$probe:ident))? $(= $place:ident::$unit:ident)?
        $(as $syntax:ident::$word:ident in $topic:ident)?,
    )+) => {
        $($(pub use self::$module::$probe;)?)+

        /// A condition that can be true or false.
        #[derive(Clone, Debug, PartialEq, serde::Serialize)]
        #[serde(rename_all = "kebab-case")]
        pub enum Condition {
            $($name $(($probe))?,)+
        }

        /// The syntax of all probes that scripts can write.
        pub const PROBES: &[Keyword<Condition>] = &[$($($syntax::$word,)?)+];

        /// The name of each of [`PROBES`], with its topic.
        #[cfg(test)]
        pub(crate) const PROBE_TOPICS: &[(&str, crate::grammar::Topic)] =
            &[$($(($syntax::$word.name, crate::grammar::Topic::$topic),)?)+];

        impl Condition {
            pub fn probe(&self) -> &dyn Probe {
                match self {
                    $($(Self::$name(probe @ $probe { .. }) => probe,)? $(Self::$name => &$place::$unit,)?)+
                }
            }

            /// Returns `None` if it has no arguments that could be changed.
            pub(crate) fn probe_mut(&mut self) -> Option<&mut dyn Probe> {
                match self {
                    $($(Self::$name(probe @ $probe { .. }) => Some(probe),)?)+
                    _ => None,
                }
            }
        }
    };
}

pub(super) use probes;
