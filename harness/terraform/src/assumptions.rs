//! Values that the user assumes where only AWS knows the real ones.

use std::collections::BTreeMap;

use rehearse_hcl::eval::{EvalError, fault};
use rehearse_hcl::source::Site;
use rehearse_hcl::value::Value;

use super::variables;

/// Parses `ADDRESS.ATTRIBUTE=VALUE` assumptions.
///
/// Fails for an address without attribute, and values that do not parse.
pub(super) fn parse(
    given: &[(String, String)],
) -> Result<BTreeMap<String, BTreeMap<String, Value>>, EvalError> {
    let mut assumptions: BTreeMap<String, BTreeMap<String, Value>> = BTreeMap::new();
    for (target, text) in given {
        let site = Site::option(&format!("--assume {target}"));
        let (address, attribute) = target.rsplit_once('.').ok_or_else(|| {
            fault(
                site.clone(),
                "expected an address and an attribute, e.g. `data.aws_ami.ubuntu.id`",
            )
        })?;
        // Text that is not an expression is used as it is: `ami-0123` needs no quotes.
        let value = match variables::eval_text(text, &site) {
            Ok(
                value @ (Value::Tuple(_)
                | Value::Object(_)
                | Value::Bool(_)
                | Value::Number(_)
                | Value::String(_)),
            ) => value,
            _ => Value::string(text),
        };
        assumptions
            .entry(address.to_owned())
            .or_default()
            .insert(attribute.to_owned(), value);
    }
    Ok(assumptions)
}
