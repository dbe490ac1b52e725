//! Writes a secret to Vault.

use std::collections::BTreeMap;

use rehearse_nomad::companion::Product;

use super::{Form, Scene, Step, StepError};
use crate::grammar::{Arg, Type};

pub(super) const FORM: Form = Form {
    name: "secret",
    about: "sets keys of a secret in Vault; the secret stays after the run",
    args: &[
        Arg::required(
            "path",
            Type::Text,
            "`STORE/NAME`, or `STORE/data/NAME` for a store of version 2",
        ),
        Arg::required("values", Type::Texts, "the keys and their values"),
    ],
    example: r#"secret {
  path   = "kv/data/shop"
  values = { password = "new" }
}"#,
    build: |statement| Step::Secret {
        path: statement.args.text("path"),
        values: statement.args.texts("values"),
    },
    ..Form::USUAL
};

pub(super) async fn run(
    scene: &Scene<'_>,
    path: &str,
    values: &BTreeMap<String, String>,
) -> Result<String, StepError> {
    let mut companions = scene.agents.companions().iter();
    let Some(vault) = companions.find(|companion| companion.product == Product::Vault) else {
        return Err(StepError::inconclusive("there is no Vault"));
    };
    vault
        .set_secret(path, values)
        .await
        .map_err(StepError::inconclusive)?;
    Ok("written".to_owned())
}
