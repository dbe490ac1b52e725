//! The certificates and the token for Nomad's API: from Terraform's outputs, and otherwise from `NOMAD_*`.

use std::collections::BTreeMap;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::path::{Path, PathBuf};

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use rehearse_nomad::client::{Api, ApiConfig, ApiError, SharedAddress, Token};
use rehearse_nomad::spec::{HTTP_PORT, Role};
use reqwest::Url;

use super::AttachError;
use crate::cluster::{ApiConnectError, ApiCredentialFiles};

const ADDRESS_HINT: &str = "export NOMAD_ADDR=https://HOST:4646";

/// What a caller of Nomad's API needs. All of it is optional.
#[derive(Clone)]
pub struct ApiCredentials {
    /// The variables that give the `nomad` command the same access. None is empty.
    variables: BTreeMap<String, String>,
    config: ApiConfig,
    /// Whether a load balancer ends TLS, and the agents behind it speak plain HTTP.
    is_behind_balancer: bool,
}

impl ApiCredentials {
    /// Collects the variables of the `nomad` command that count here.
    pub fn variables_of(environment: impl Fn(&str) -> Option<String>) -> BTreeMap<String, String> {
        let names = [
            "ADDR",
            "TOKEN",
            "CACERT",
            "CAPATH",
            "CLIENT_CERT",
            "CLIENT_KEY",
            "TLS_SERVER_NAME",
            "REGION",
            "NAMESPACE",
        ];
        let names = names.into_iter().map(|name| format!("NOMAD_{name}"));
        names
            .filter_map(|name| environment(&name).map(|value| (name, value)))
            .collect()
    }

    /// Reads the files that the outputs or the variables name.
    pub fn read(
        outputs: &ApiCredentialFiles,
        variables: &BTreeMap<String, String>,
    ) -> Result<Self, ApiConnectError> {
        let mut variables = variables.clone();
        variables.retain(|_, value| !value.is_empty());
        for (name, value) in [
            ("NOMAD_CACERT", outputs.ca_file.display().to_string()),
            ("NOMAD_CLIENT_CERT", outputs.cert_file.display().to_string()),
            ("NOMAD_CLIENT_KEY", outputs.key_file.display().to_string()),
            ("NOMAD_TLS_SERVER_NAME", outputs.tls_server_name.clone()),
        ] {
            if !value.is_empty() {
                variables.insert(name.to_owned(), value);
            }
        }
        let ca_pem = authorities(&variables)?;
        // The outputs name a file on the machine that ran Terraform. CI has the token in a variable.
        let token_file = &outputs.token_file;
        if token_file.exists()
            || (token_file != Path::new("") && !variables.contains_key("NOMAD_TOKEN"))
        {
            variables.insert("NOMAD_TOKEN".to_owned(), read_file("token", token_file)?);
        }
        if let Some(token) = variables.get_mut("NOMAD_TOKEN") {
            *token = token.trim().to_owned();
        }
        let config = ApiConfig {
            addr: String::new(),
            ca_pem,
            cert_pem: read_optional("operator's certificate", variables.get("NOMAD_CLIENT_CERT"))?,
            key_pem: read_optional("operator's key", variables.get("NOMAD_CLIENT_KEY"))?,
            token: variables.get("NOMAD_TOKEN").cloned().map(Token::new),
        };
        Ok(Self {
            variables,
            config,
            is_behind_balancer: false,
        })
    }

    /// From now on, speaks to the agents as the configuration of one of them says.
    pub(super) fn follow(&mut self, agent: &serde_json::Value) {
        self.is_behind_balancer |= self.uses_tls() && agent["TLSConfig"]["EnableHTTP"] == false;
    }

    /// Returns whether a request would take the token over the internet as plain text, although the user chose TLS.
    pub(super) fn would_expose_token(&self, ip: Ipv4Addr) -> bool {
        self.is_behind_balancer
            && self.config.token.is_some()
            && !ip.is_private()
            && !ip.is_loopback()
    }

    pub(super) fn variables(&self) -> &BTreeMap<String, String> {
        &self.variables
    }

    pub(super) fn variable(&self, name: &str) -> Option<&str> {
        self.variables.get(name).map(String::as_str)
    }

    /// Returns `NOMAD_ADDR`, if it is set.
    pub(super) fn url(&self) -> Result<Option<Url>, AttachError> {
        let Some(address) = self.variable("NOMAD_ADDR") else {
            return Ok(None);
        };
        // The message does not repeat the value, which may contain a password.
        match Url::parse(address) {
            Ok(url) if ["http", "https"].contains(&url.scheme()) => Ok(Some(url)),
            _ => Err(AttachError::input(
                "`NOMAD_ADDR` must be an address that begins with `http://` or `https://`",
                ADDRESS_HINT,
            )),
        }
    }

    /// Returns a client for `NOMAD_ADDR`.
    pub fn api(&self) -> Result<Api, AttachError> {
        let Some(url) = self.url()? else {
            return Err(AttachError::input("`NOMAD_ADDR` is not set", ADDRESS_HINT));
        };
        let api = match self.server_name().filter(|_| self.uses_tls()) {
            Some(name) => self.api_at(name, SharedAddress::new(resolve(&url)?)),
            None => Api::new(ApiConfig {
                addr: url.to_string(),
                ..self.config.clone()
            }),
        };
        Ok(api.map_err(ApiConnectError::from)?)
    }

    /// Returns a client for the agent at an address. With TLS, its certificate must have this name.
    pub(super) fn api_at(&self, name: &str, place: SharedAddress) -> Result<Api, ApiError> {
        let scheme = if self.uses_tls() { "https" } else { "http" };
        let config = ApiConfig {
            addr: format!("{scheme}://{name}:{}", place.address().port()),
            ..self.config.clone()
        };
        Api::at(config, place)
    }

    /// Returns the names that an agent's certificate may have, the usual one first. Without TLS, the name appears only
    /// in messages, and is `agent`.
    pub(super) fn names(&self, agent: &str, role: Role, region: &str) -> Vec<String> {
        if !self.uses_tls() {
            return vec![agent.to_owned()];
        }
        let mut names = vec![format!("{role}.{region}.nomad"), "localhost".to_owned()];
        names.extend(self.server_name().map(str::to_owned));
        names
    }

    /// Returns the ports on which servers may have their API. They do not advertise it.
    pub(super) fn server_ports(&self) -> Vec<u16> {
        match self.url().ok().flatten().and_then(|url| url.port()) {
            Some(port) if port != HTTP_PORT => vec![HTTP_PORT, port],
            _ => vec![HTTP_PORT],
        }
    }

    /// An IP address does not count: in a URL it is not looked up, so the connection would go there.
    fn server_name(&self) -> Option<&str> {
        self.variable("NOMAD_TLS_SERVER_NAME")
            .filter(|name| name.parse::<IpAddr>().is_err())
    }

    fn uses_tls(&self) -> bool {
        match self.url() {
            _ if self.is_behind_balancer => false,
            Ok(Some(url)) => url.scheme() == "https",
            _ => !self.config.ca_pem.is_empty(),
        }
    }
}

fn resolve(url: &Url) -> Result<SocketAddr, AttachError> {
    let addresses = url.socket_addrs(|| None).unwrap_or_default();
    let address = addresses.into_iter().min_by_key(SocketAddr::is_ipv6);
    address.ok_or_else(|| {
        AttachError::input(
            format!("cannot find the host of `NOMAD_ADDR={url}`"),
            ADDRESS_HINT,
        )
    })
}

/// Returns the authorities that the `nomad` command would trust, as PEM.
fn authorities(variables: &BTreeMap<String, String>) -> Result<String, ApiConnectError> {
    const WHAT: &str = "CA's certificate";
    if let Some(file) = variables.get("NOMAD_CACERT") {
        return read_file(WHAT, Path::new(file));
    }
    let mut pem = String::new();
    if let Some(folder) = variables.get("NOMAD_CAPATH") {
        let files = std::fs::read_dir(folder).map_err(unreadable(WHAT, folder.into()))?;
        for file in files.flatten().filter(|file| file.path().is_file()) {
            pem += &(read_file(WHAT, &file.path())? + "\n");
        }
    } else if variables
        .get("NOMAD_ADDR")
        .is_some_and(|address| address.starts_with("https://"))
    {
        for certificate in rustls_native_certs::load_native_certs().certs {
            let text = BASE64_STANDARD.encode(&certificate);
            if rustls::RootCertStore::empty().add(certificate).is_ok() {
                pem += &format!("-----BEGIN CERTIFICATE-----\n{text}\n-----END CERTIFICATE-----\n");
            }
        }
    }
    Ok(pem)
}

fn read_optional(what: &'static str, path: Option<&String>) -> Result<String, ApiConnectError> {
    path.map_or(Ok(String::new()), |path| read_file(what, Path::new(path)))
}

fn read_file(what: &'static str, path: &Path) -> Result<String, ApiConnectError> {
    rehearse_hcl::encoding::read_text(path).map_err(unreadable(what, path.to_owned()))
}

fn unreadable(what: &'static str, path: PathBuf) -> impl FnOnce(std::io::Error) -> ApiConnectError {
    move |source| ApiConnectError::File { what, path, source }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn behind_a_balancer_that_ends_tls_the_token_stays_out_of_the_internet() {
        let variables = [("NOMAD_ADDR", "https://lb.test"), ("NOMAD_TOKEN", "t")];
        let variables = variables.map(|(name, value)| (name.to_owned(), value.to_owned()));
        for has_tls in [true, false] {
            let mut keys =
                ApiCredentials::read(&ApiCredentialFiles::default(), &variables.clone().into())
                    .unwrap();
            // A run asks again for its inventory.
            for _ in 0..2 {
                keys.follow(&serde_json::json!({ "TLSConfig": { "EnableHTTP": has_tls } }));
            }
            assert_eq!(keys.uses_tls(), has_tls);
            assert_eq!(keys.would_expose_token([203, 0, 113, 1].into()), !has_tls);
            assert!(!keys.would_expose_token([10, 0, 0, 1].into()));
        }
    }
}
