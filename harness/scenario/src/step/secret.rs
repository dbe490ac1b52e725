//! Writes a secret to Vault.

use std::collections::BTreeMap;

use rehearse_nomad::companion::Product;

use super::{Step, StepContext, StepError, StepSyntax};
use crate::grammar::{ArgumentSyntax, ArgumentType};

pub(super) const FORM: StepSyntax = StepSyntax {
    name: "secret",
    about: "sets keys of a secret in Vault; the secret stays after the run",
    args: &[
        ArgumentSyntax::required(
            "path",
            ArgumentType::Text,
            "`STORE/NAME`, or `STORE/data/NAME` for a store of version 2",
        ),
        ArgumentSyntax::required("values", ArgumentType::Texts, "the keys and their values"),
    ],
    example: r#"secret {
  path   = "kv/data/shop"
  values = { password = "new" }
}"#,
    build: |statement| Step::Secret {
        path: statement.args.text("path"),
        values: statement.args.texts("values"),
    },
    ..StepSyntax::USUAL
};

pub(super) async fn run(
    context: &StepContext<'_>,
    path: &str,
    values: &BTreeMap<String, String>,
) -> Result<String, StepError> {
    let mut companions = context.agents.companions().iter();
    let Some(vault) = companions.find(|companion| companion.product == Product::Vault) else {
        return Err(StepError::inconclusive("there is no Vault"));
    };
    vault
        .set_secret(path, values)
        .await
        .map_err(StepError::inconclusive)?;
    Ok("written".to_owned())
}
