//! Chooses the columns of a table and their widths, so that it fits the terminal.

use rehearse_nomad::width;

/// The first column, the name, is not shortened below this width while another column can be left out.
const MIN_NAME: usize = 16;

/// A column of a table. The first column is the name of the row.
#[derive(Clone, Copy)]
pub struct Column {
    /// Its preferred minimum width, if there is room.
    pub min_width: usize,
    /// The order in which columns are left out, lowest first. `None` if it is always shown.
    pub left_out: Option<u8>,
}

/// Returns the columns that fit into `width`, as pairs of index and width.
pub fn fit(columns: &[Column], rows: &[Vec<String>], width: usize) -> Vec<(usize, usize)> {
    let mut shown: Vec<(usize, usize)> = (0..columns.len())
        .map(|column| (column, longest_cell(rows, column)))
        .collect();
    let Some(name) = shown.first().map(|(_, longest)| *longest) else {
        return shown;
    };
    shown[0].1 = name.min(MIN_NAME);
    while total_width(&shown) > width {
        let next = shown
            .iter()
            .map(|&(column, _)| column)
            .filter(|&column| columns[column].left_out.is_some())
            .min_by_key(|&column| columns[column].left_out);
        let Some(next) = next else {
            break;
        };
        shown.retain(|&(column, _)| column != next);
    }
    shown[0].1 += (name - shown[0].1).min(width.saturating_sub(total_width(&shown)));
    for index in 0..shown.len() {
        let spare = width.saturating_sub(total_width(&shown));
        let (column, current) = shown[index];
        shown[index].1 += columns[column].min_width.saturating_sub(current).min(spare);
    }
    let excess = total_width(&shown).saturating_sub(width);
    shown[0].1 = shown[0].1.saturating_sub(excess).max(1);
    shown
}

fn longest_cell(rows: &[Vec<String>], column: usize) -> usize {
    rows.iter()
        .filter_map(|row| row.get(column))
        .map(|cell| width::of(cell))
        .max()
        .unwrap_or_default()
}

/// Returns the width of the columns and the gaps between them.
fn total_width(shown: &[(usize, usize)]) -> usize {
    shown
        .iter()
        .map(|(_, width)| width + 1)
        .sum::<usize>()
        .saturating_sub(1)
}

/// Shortens a name by cutting out its middle. Keeps more of the end, because names often differ only in the number
/// there.
pub fn shorten(name: &str, columns: usize) -> String {
    if width::of(name) <= columns {
        return name.to_owned();
    }
    let kept = columns.saturating_sub(1);
    let first = width::start(name, kept / 3);
    let last = width::end(name, kept - width::of(first));
    format!("{first}…{last}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn columns_are_left_out_in_order_and_names_are_cut_in_the_middle() {
        let column = |left_out| Column {
            min_width: 4,
            left_out,
        };
        let columns = [column(None), column(Some(2)), column(Some(1)), column(None)];
        let row = ["a-name-of-20-letters", "second", "third", "last"];
        let rows = [row.map(str::to_owned).to_vec()];
        let at = |width| fit(&columns, &rows, width);
        assert_eq!(at(38), [(0, 20), (1, 6), (2, 5), (3, 4)]);
        assert_eq!(at(34), [(0, 16), (1, 6), (2, 5), (3, 4)]);
        assert_eq!(at(33), [(0, 20), (1, 6), (3, 4)]);
        assert_eq!(at(27), [(0, 20), (3, 4)]);
        assert_eq!(at(15), [(0, 10), (3, 4)]);
        assert_eq!(shorten(row[0], 10), "a-n…etters");
        assert_eq!(shorten("a-name", 6), "a-name");
    }
}
