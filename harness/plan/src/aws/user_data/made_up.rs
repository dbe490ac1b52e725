//! Made-up values with the properties that the configuration gives them, such as length and encoding. A resource always
//! gets the same value, and another resource gets another one.

use base64::Engine as _;
use base64::engine::general_purpose::{STANDARD, URL_SAFE_NO_PAD};
use rehearse_hcl::value::{Cause, Value, Why};
use rehearse_nomad::spec::PLACEHOLDER;
use rehearse_shell::ScriptWords;
use rehearse_terraform::{Resource, TerraformConfiguration};
use sha1::{Digest as _, Sha1};

use crate::aws::PlannedMachine;
use crate::aws::machines::provisioning::causes_in;
use crate::aws::machines::region;

const LOWER: &str = "abcdefghijklmnopqrstuvwxyz";
const UPPER: &str = "ABCDEFGHIJKLMNOPQRSTUVWXYZ";
const DIGITS: &str = "0123456789";
const HEX: &str = "0123456789abcdef";
const LENGTH_MAX: usize = 4096;
/// The shims use the same account, and the same end for the ARN of a secret.
const ACCOUNT: &str = "000000000000";
const SECRET_SUFFIX: &str = "-AbCdEf";

/// Tells the made-up values of a machine from its user's own words, which may contain [`PLACEHOLDER`], too.
#[derive(Clone)]
pub struct PlaceholderMatcher {
    own_words: Vec<String>,
}

impl PlaceholderMatcher {
    pub fn of(machine: &PlannedMachine) -> Self {
        let data = &machine.user_data;
        let own = data.text.as_deref().unwrap_or_default();
        let mut filled_in =
            Vec::from_iter(data.stood_in.iter().flat_map(|text| marked_words(text)));
        for word in marked_words(own) {
            if let Some(at) = filled_in.iter().position(|other| *other == word) {
                filled_in.swap_remove(at);
            }
        }
        let own_words = marked_words(own).filter(|word| !filled_in.contains(word));
        Self {
            own_words: own_words.map(str::to_owned).collect(),
        }
    }

    /// Returns whether a text has a value that was filled in, or that a shim has printed. Comments do not count.
    pub fn is_in(&self, text: &str) -> bool {
        let words = ScriptWords::of_file(text);
        marked_words(words.as_str()).any(|word| self.own_words.iter().all(|own| own != word))
    }
}

/// Returns each word with [`PLACEHOLDER`]. The shims print `stand-in for THING`, which counts as one.
fn marked_words(text: &str) -> impl Iterator<Item = &str> {
    static MARKED: std::sync::LazyLock<regex::Regex> = std::sync::LazyLock::new(|| {
        let pattern = format!(r"[\w.-]*{PLACEHOLDER}[\w.-]*(?: for(?: [\w./-]+){{1,2}})?");
        regex::Regex::new(&pattern).expect("a valid pattern")
    });
    MARKED.find_iter(text).map(|word| word.as_str())
}

#[test]
fn the_users_own_sentence_is_no_value_of_a_shim() {
    let own_words = marked_words("echo \"no stand-in for a server is planned\"")
        .map(str::to_owned)
        .collect();
    let made_up = PlaceholderMatcher { own_words };
    assert!(!made_up.is_in("no stand-in for a server is planned"));
    assert!(made_up.is_in("invalid: stand-in for a token"));
}

/// Returns the attributes that other resources use and that can be made up, each with its value.
pub(super) fn made_up_values(configuration: &TerraformConfiguration) -> Vec<(Cause, String)> {
    let mut causes = Vec::from_iter(configuration.resources.iter().flat_map(causes_in));
    causes.retain(|cause| cause.why == Why::AfterApply);
    causes.sort();
    causes.dedup_by(|cause, before| cause.what == before.what);
    let mut values = Vec::new();
    for cause in causes {
        if let Some((address, name)) = cause.what.rsplit_once('.')
            && let Some(resource) = configuration.resource(address)
            && let Some(value) = attribute(configuration, resource, name)
        {
            values.push((cause, value));
        }
    }
    values
}

/// Returns the value of an attribute; `None` if the configuration does not decide its form.
pub(crate) fn attribute(
    configuration: &TerraformConfiguration,
    resource: &Resource,
    name: &str,
) -> Option<String> {
    if let Some(value) = resource.value.attribute(name) {
        return value.to_text();
    }
    let other = |name| attribute(configuration, resource, name);
    let arn = |service, path: String| {
        let region = region(configuration, resource).known_or(super::placeholders::DEFAULT_REGION);
        format!("arn:aws:{service}:{region}:{ACCOUNT}:{path}")
    };
    Some(match (resource.id.kind.as_str(), name) {
        ("random_id", "id") => encoded(resource, "byte_length", "b64_url")?,
        ("random_id", _) => {
            text_or(resource, "prefix", "")? + &encoded(resource, "byte_length", name)?
        }
        ("random_bytes", _) => encoded(resource, "length", name)?,
        ("random_password" | "random_string", "result") | ("random_string", "id") => {
            password(resource)?
        }
        ("random_uuid", "result" | "id") | ("aws_kms_key", "key_id" | "id") => {
            format!("00000000-0000-4000-8000-{}", characters(resource, HEX, 12))
        }
        ("random_pet", "id") => characters(resource, LOWER, 12),
        ("random_integer", "result" | "id") => other("min")?,
        ("tls_private_key", "private_key_pem" | "private_key_pem_pkcs8") => {
            pem(resource, "PRIVATE KEY")
        }
        ("tls_private_key", "private_key_openssh") => pem(resource, "OPENSSH PRIVATE KEY"),
        ("tls_private_key", "public_key_pem") => pem(resource, "PUBLIC KEY"),
        ("tls_cert_request", "cert_request_pem") => pem(resource, "CERTIFICATE REQUEST"),
        ("tls_self_signed_cert" | "tls_locally_signed_cert", "cert_pem") => {
            pem(resource, "CERTIFICATE")
        }
        ("aws_s3_bucket", "bucket") | ("aws_secretsmanager_secret", "name") => {
            text_or(resource, &format!("{name}_prefix"), "terraform-")?
                + &characters(resource, DIGITS, 26)
        }
        ("aws_ebs_volume", "id") => format!("vol-{}", characters(resource, HEX, 17)),
        ("aws_s3_bucket", "id") => other("bucket")?,
        ("aws_s3_bucket", "arn") => format!("arn:aws:s3:::{}", other("bucket")?),
        ("aws_s3_object", "arn") => format!(
            "arn:aws:s3:::{}/{}",
            other("bucket")?,
            other("key")?.trim_start_matches('/')
        ),
        ("aws_ssm_parameter", "id") => other("name")?,
        ("aws_ssm_parameter", "arn") => arn(
            "ssm",
            format!("parameter/{}", other("name")?.trim_start_matches('/')),
        ),
        ("aws_secretsmanager_secret", "arn" | "id") => arn(
            "secretsmanager",
            format!("secret:{}{SECRET_SUFFIX}", other("name")?),
        ),
        ("aws_kms_key", "arn") => arn("kms", format!("key/{}", other("key_id")?)),
        _ => return None,
    })
}

/// Returns an argument, or its default; `None` if it is unknown.
fn text_or(resource: &Resource, name: &str, default: &str) -> Option<String> {
    resource
        .given(name)
        .map_or(Some(default.to_owned()), Value::to_text)
}

fn length(resource: &Resource, name: &str) -> Option<usize> {
    let length = resource.text(name)?.parse().ok();
    length.filter(|length| (1..=LENGTH_MAX).contains(length))
}

fn characters(resource: &Resource, alphabet: &str, length: usize) -> String {
    let alphabet: Vec<char> = alphabet.chars().collect();
    let mut text = String::new();
    for position in 0..length {
        let digest = Sha1::digest(format!("{position} {}", resource.address));
        text.push(alphabet[usize::from(digest[0]) % alphabet.len()]);
    }
    text
}

/// In base64, most keys have a character in which the two alphabets differ. This one has a `+`, and no `/`, which would
/// break a script only by chance.
fn encoded(resource: &Resource, length_name: &str, encoding: &str) -> Option<String> {
    let length = length(resource, length_name)?;
    let mut text = characters(
        resource,
        &[LOWER, UPPER, DIGITS].concat(),
        length.div_ceil(3) * 4,
    );
    if length >= 16 {
        text.replace_range(10..11, "+");
    }
    let bytes = &STANDARD.decode(text).ok()?[..length];
    match encoding {
        "hex" => Some(hex::encode(bytes)),
        "b64_std" | "base64" => Some(STANDARD.encode(bytes)),
        "b64_url" => Some(URL_SAFE_NO_PAD.encode(bytes)),
        _ => None,
    }
}

/// If special characters are allowed, it has one: if possible, one that means nothing to a shell.
fn password(resource: &Resource) -> Option<String> {
    let length = length(resource, "length")?;
    let mut alphabet = String::new();
    let numeric = text_or(resource, "number", "true")?;
    for (name, default, class) in [
        ("lower", "true", LOWER),
        ("upper", "true", UPPER),
        ("numeric", &numeric, DIGITS),
    ] {
        if text_or(resource, name, default)? == "true" {
            alphabet += class;
        }
    }
    let mut special = String::new();
    if text_or(resource, "special", "true")? == "true" {
        special = text_or(resource, "override_special", "-")?;
    }
    let harmless = special.chars().find(|sign| "-_.%@+=:".contains(*sign));
    match harmless.or(special.chars().next()) {
        None if alphabet.is_empty() => None,
        None => Some(characters(resource, &alphabet, length)),
        Some(_) if alphabet.is_empty() => Some(characters(resource, &special, length)),
        Some(sign) => {
            let mut text = characters(resource, &alphabet, length - 1);
            text.insert(length / 2, sign);
            Some(text)
        }
    }
}

/// Returns the line that stands for the content of a resource's key or certificate.
pub fn pem_body(resource: &Resource) -> String {
    format!("{PLACEHOLDER}-{}", characters(resource, HEX, 16))
}

fn pem(resource: &Resource, label: &str) -> String {
    format!(
        "-----BEGIN {label}-----\n{}\n-----END {label}-----\n",
        pem_body(resource)
    )
}

/// Returns the attribute from which a gossip key was made, if Nomad refuses the key.
pub fn source_of_invalid_key(configuration: &TerraformConfiguration, key: &str) -> Option<Cause> {
    if STANDARD
        .decode(key)
        .is_ok_and(|bytes| [16, 24, 32].contains(&bytes.len()))
    {
        return None;
    }
    let mut values = made_up_values(configuration).into_iter();
    let (cause, _) = values.find(|(_, value)| key == value || key == STANDARD.encode(value))?;
    Some(cause)
}
