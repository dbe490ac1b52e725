//! Former names of laws, from version 0.1.0. `rehearse conformance --filter` still accepts them.

/// Returns each former name with the current one.
fn names() -> impl Iterator<Item = (&'static str, &'static str)> {
    let lines = include_str!("former_names.txt").lines();
    lines.map(|line| line.split_once(' ').expect("each line has two names"))
}

/// Returns whether a former name of this law contains the text.
pub(super) fn contains(law: &str, text: &str) -> bool {
    names().any(|(former, current)| current == law && former.contains(text))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_former_name_belongs_to_a_law() {
        let cases = crate::cases();
        for (former, current) in names() {
            assert!(cases.iter().any(|case| case.name == current), "{current}");
            assert!(!cases.iter().any(|case| case.name == former), "{former}");
        }
    }
}
