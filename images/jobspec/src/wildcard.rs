//! Patterns in which `*` matches any text.

/// Which characters of a pattern are special.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Wildcards {
    /// Only `*`.
    Star,
    /// Also `?`, which matches one character.
    StarAndQuestionMark,
    /// Also `?`, which matches one character or none, and `\`, which escapes the next character (EC2's API
    /// reference, "Filter").
    Ec2Filter,
}

impl Wildcards {
    /// Returns whether the whole text matches the pattern.
    pub fn matches(self, pattern: &str, text: &str) -> bool {
        let (mut pattern, mut text) = (pattern.chars(), text.chars());
        while let Some(wanted) = pattern.next() {
            let fits = match (wanted, self) {
                ('*', _) => return self.matches_end(pattern.as_str(), text.as_str()),
                ('?', Self::Ec2Filter) if self.matches(pattern.as_str(), text.as_str()) => {
                    return true;
                }
                ('?', Self::StarAndQuestionMark | Self::Ec2Filter) => text.next().is_some(),
                ('\\', Self::Ec2Filter) => text.next() == Some(pattern.next().unwrap_or('\\')),
                _ => text.next() == Some(wanted),
            };
            if !fits {
                return false;
            }
        }
        text.next().is_none()
    }

    fn matches_end(self, pattern: &str, text: &str) -> bool {
        (0..=text.len())
            .filter_map(|start| text.get(start..))
            .any(|end| self.matches(pattern, end))
    }
}

#[cfg(test)]
mod tests {
    use super::Wildcards::{Ec2Filter, Star, StarAndQuestionMark};

    #[test]
    fn only_question_marks_and_backslashes_differ_between_the_kinds() {
        for (pattern, text, expected) in [
            ("*", "", [true; 3]),
            ("*", "leader-failover", [true; 3]),
            ("leader-*", "leader-failover", [true; 3]),
            ("*failover", "leader-failover", [true; 3]),
            ("*ü*e", "grüße", [true; 3]),
            ("leader", "leader-failover", [false; 3]),
            ("dc1", "dc1", [true; 3]),
            ("eu-*", "us-west", [false; 3]),
            ("*-west", "eu-west-1", [false; 3]),
            ("a*a", "a", [false; 3]),
            ("v?", "v?", [true; 3]),
            ("v?", "v2", [false, true, true]),
            ("v?", "v", [false, false, true]),
            (r"\*", "*", [false, false, true]),
            (r"\*", r"\a", [true, true, false]),
            (r"a\", r"a\", [true; 3]),
        ] {
            let found =
                [Star, StarAndQuestionMark, Ec2Filter].map(|kind| kind.matches(pattern, text));
            assert_eq!(found, expected, "{pattern} {text}");
        }
    }
}
