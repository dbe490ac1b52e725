//! Writes values about the folder to a file of Terraform variables.

use std::path::{Path, PathBuf};

use hcl_edit::structure::{Attribute, Body};
use hcl_edit::{Decorate as _, Ident};

/// Why the file could not be written.
#[derive(Debug, thiserror::Error)]
pub enum TfvarsError {
    /// The existing file has a syntax error. It is not overwritten.
    #[error("{}:{line}:{column}: {message}", path.display())]
    Syntax {
        path: PathBuf,
        /// Line, from 1.
        line: usize,
        /// Column, from 1.
        column: usize,
        /// What was expected.
        message: String,
    },
    /// The file could not be read or written.
    #[error("cannot write `{}`", path.display())]
    Io {
        path: PathBuf,
        /// The error of the operating system.
        #[source]
        source: std::io::Error,
    },
}

/// Sets variables in a file. Everything else in it stays, including comments. The values are HCL
/// expressions. Do not store secrets there.
///
/// Fails if the existing file has a syntax error, or the file cannot be written.
pub fn write_tfvars(
    path: &Path,
    values: &[(&str, hcl_edit::expr::Expression)],
) -> Result<(), TfvarsError> {
    let mut body = body(path)?;
    // Aligned as `terraform fmt` does it.
    let width = values.iter().map(|(name, _)| name.len()).max().unwrap_or(0);
    for (name, value) in values {
        let mut value = value.clone();
        value.decor_mut().set_prefix(" ");
        if let Some(mut there) = body.get_attribute_mut(name) {
            *there.value_mut() = value;
        } else {
            let mut attribute = Attribute::new(Ident::new(*name), value);
            let blanks = " ".repeat(width - name.len() + 1);
            attribute.key.decor_mut().set_suffix(blanks);
            body.push(attribute);
        }
    }
    rehearse_nomad::files::replace(path, &body.to_string()).map_err(|source| TfvarsError::Io {
        path: path.to_owned(),
        source,
    })
}

/// Returns a number from a file of variables, also if it is written as a string; `None` if the file or
/// the variable does not exist.
///
/// Fails if the file has a syntax error or cannot be read.
pub fn read_tfvar(path: &Path, name: &str) -> Result<Option<u64>, TfvarsError> {
    let body = body(path)?;
    Ok(body.get_attribute(name).and_then(|attribute| {
        let value = &attribute.value;
        let number = value.as_number().and_then(|number| number.as_u64());
        number.or_else(|| value.as_str()?.trim().parse().ok())
    }))
}

/// Returns whether a file sets this variable.
pub fn has_tfvar(path: &Path, name: &str) -> Result<bool, TfvarsError> {
    Ok(body(path)?.has_attribute(name))
}

fn body(path: &Path) -> Result<Body, TfvarsError> {
    match rehearse_hcl::encoding::read_text(path) {
        Ok(text) => rehearse_hcl::text::parse_body(&text).map_err(|error| TfvarsError::Syntax {
            path: path.to_owned(),
            line: error.line,
            column: error.column,
            message: error.message,
        }),
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => Ok(Body::new()),
        Err(source) => Err(TfvarsError::Io {
            path: path.to_owned(),
            source,
        }),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn other_variables_and_comments_are_kept() {
        let scratch = tempfile::tempdir().unwrap();
        let path = scratch.path().join("terraform.tfvars");
        std::fs::write(&path, "# mine\nname = \"demo\" # kept\npki_version = 1\n").unwrap();
        let values = [("pki_version", 2.into()), ("nomad_region", "eu".into())];
        write_tfvars(&path, &values).unwrap();
        assert_eq!(
            std::fs::read_to_string(&path).unwrap(),
            "# mine\nname = \"demo\" # kept\npki_version = 2\nnomad_region = \"eu\"\n"
        );
        assert_eq!(read_tfvar(&path, "pki_version").unwrap(), Some(2));
        assert_eq!(read_tfvar(&path, "other").unwrap(), None);
        std::fs::write(&path, "pki_version = \"7\"\n").unwrap();
        assert_eq!(read_tfvar(&path, "pki_version").unwrap(), Some(7));
        assert_eq!(read_tfvar(&scratch.path().join("none"), "x").unwrap(), None);
    }

    #[test]
    fn a_file_with_a_syntax_error_is_not_changed() {
        let scratch = tempfile::tempdir().unwrap();
        let path = scratch.path().join("terraform.tfvars");
        std::fs::write(&path, "name = \n").unwrap();
        let error = write_tfvars(&path, &[("x", 1.into())]).unwrap_err();
        assert!(error.to_string().contains("terraform.tfvars:1:"), "{error}");
        assert_eq!(std::fs::read_to_string(&path).unwrap(), "name = \n");
    }
}
