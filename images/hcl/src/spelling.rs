//! Suggests a known name for an unknown one.

/// Returns the most similar known word, if it is similar enough.
pub fn nearest<'k>(word: &str, known: impl IntoIterator<Item = &'k str>) -> Option<&'k str> {
    let word = word.to_lowercase();
    known
        .into_iter()
        .map(|known| (strsim::osa_distance(&word, &known.to_lowercase()), known))
        .filter(|(distance, known)| {
            let length = known.chars().count();
            // At most a third of the letters may differ, or half of them if the first letter is right,
            // because people rarely get this one wrong: `logs` is not a typo for `bogus`.
            let most = if known.to_lowercase().chars().next() == word.chars().next() {
                length / 2
            } else {
                length.max(word.chars().count()) / 3
            };
            *distance <= most.clamp(1, 3) && *distance < length
        })
        .min_by_key(|(distance, _)| *distance)
        .map(|(_, known)| known)
}
