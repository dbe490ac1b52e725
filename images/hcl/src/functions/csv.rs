//! Tables with comma-separated values. The first line contains the names of the columns. The same
//! errors are reported as by Go's reader.

use std::collections::BTreeMap;

use super::{Entry, Needs};
use crate::value::Value;

pub(super) const TABLE: &[Entry] = &[("csvdecode", Needs::Everything, |args| {
    let text = args.text(0)?;
    args.fits(text.matches([',', '\n']).count(), 0)?;
    let mut records = records(&text)?.into_iter();
    let (_, names) = records
        .next()
        .ok_or("the line with the column names is missing")?;
    // Each row gets a copy of the names.
    args.fits(0, names.concat().len().saturating_mul(records.len()))?;
    let mut sorted = names.clone();
    sorted.sort();
    if let Some(pair) = sorted.windows(2).find(|pair| pair[0] == pair[1]) {
        return Err(format!("two columns are called `{}`", pair[0]));
    }
    let row = |(line, fields): (usize, Vec<String>)| {
        if fields.len() != names.len() {
            let (there, expected) = (fields.len(), names.len());
            return Err(format!(
                "line {line} has {there} fields, expected {expected}"
            ));
        }
        let fields = fields.into_iter().map(Value::String);
        let row: BTreeMap<_, _> = names.iter().cloned().zip(fields).collect();
        Ok(Value::Object(row))
    };
    records.map(row).collect::<Result<_, _>>().map(Value::List)
})];

/// Returns each record with its line number. Empty lines are ignored.
fn records(text: &str) -> Result<Vec<(usize, Vec<String>)>, String> {
    let text = text.replace("\r\n", "\n");
    let mut records = Vec::new();
    let (mut rest, mut line) = (text.as_str(), 1);
    while !rest.is_empty() {
        if let Some(next) = rest.strip_prefix('\n') {
            (rest, line) = (next, line + 1);
            continue;
        }
        let (mut fields, began) = (Vec::new(), line);
        loop {
            let (field, length) = field(rest).map_err(|why| format!("line {line}: {why}"))?;
            line += rest[..length].matches('\n').count();
            rest = &rest[length..];
            fields.push(field);
            match rest.strip_prefix(',') {
                Some(next) => rest = next,
                None => break,
            }
        }
        records.push((began, fields));
        if let Some(next) = rest.strip_prefix('\n') {
            (rest, line) = (next, line + 1);
        }
    }
    Ok(records)
}

/// Returns the field at the beginning, and its length including quotes.
fn field(text: &str) -> Result<(String, usize), &'static str> {
    let Some(quoted) = text.strip_prefix('"') else {
        let end = text.find([',', '\n']).unwrap_or(text.len());
        return if text[..end].contains('"') {
            Err("a `\"` in a field that is not in quotes")
        } else {
            Ok((text[..end].to_owned(), end))
        };
    };
    let mut field = String::new();
    let mut at = 0;
    loop {
        let end = quoted[at..]
            .find('"')
            .ok_or("a field in quotes that is not closed")?;
        field.push_str(&quoted[at..at + end]);
        at += end + 1;
        match quoted[at..].chars().next() {
            Some('"') => {
                field.push('"');
                at += 1;
            }
            None | Some(',' | '\n') => return Ok((field, at + 1)),
            Some(_) => return Err("text after a field in quotes"),
        }
    }
}
