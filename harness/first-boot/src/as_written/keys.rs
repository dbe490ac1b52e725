//! Checks keys and certificates that Terraform creates. The agents get working certificates in their place, so what Nomad
//! would refuse is found from the resources.

use rehearse_hcl::source::Site;
use rehearse_nomad::finding::RunFinding;
use rehearse_plan::aws::{pem_body, source_of_invalid_key};
use rehearse_terraform::{Resource, TerraformConfiguration};

use super::agent::BootedAgent;
use crate::verdict::{BootFinding as _, problem};

const CERTIFICATE: &str = "CERTIFICATE";
const KEY: &str = "PRIVATE KEY";

/// Returns why Nomad would refuse a gossip key or a certificate.
pub(super) fn refused(
    configuration: &TerraformConfiguration,
    agents: &[&BootedAgent],
) -> Option<RunFinding> {
    let mut identities = Vec::new();
    for agent in agents {
        if let Some(problem) = invalid_gossip_key(configuration, agent) {
            return Some(problem);
        }
        if agent.is_on("tls.rpc") || agent.is_on("tls.http") {
            match Identity::of(configuration, agent) {
                Ok(identity) => identities.extend(identity),
                Err(problem) => return Some(problem),
            }
        }
    }
    identities.retain(|identity| identity.agent.is_on("tls.rpc"));
    for server in &identities {
        for caller in &identities {
            if server.agent.is_server()
                && !std::ptr::eq(server, caller)
                && let Some(problem) = server
                    .refused_by(caller, Side::Server)
                    .or_else(|| caller.refused_by(server, Side::Caller))
            {
                return Some(problem);
            }
        }
    }
    None
}

fn invalid_gossip_key(
    configuration: &TerraformConfiguration,
    agent: &BootedAgent,
) -> Option<RunFinding> {
    let setting = agent.machine.agent.get("server.encrypt")?;
    let source = source_of_invalid_key(configuration, &setting.value.to_text()?)?;
    let name = &agent.machine.name;
    let text = format!("the gossip key of `{name}` is not 16, 24 or 32 bytes in standard base64");
    let finding = problem(&agent.machine, text, &setting.site);
    Some(finding.with_line(format!("it is made from `{}`", source.what), &source.site))
}

#[derive(Clone, Copy, PartialEq)]
enum Side {
    Server,
    Caller,
}

/// An agent whose certificate is a resource.
struct Identity<'a> {
    configuration: &'a TerraformConfiguration,
    agent: &'a BootedAgent,
    /// Its certificate, and those that follow in the file.
    chain: Vec<&'a Resource>,
    /// The resource with the certificate's names and key.
    request: &'a Resource,
    /// Empty if any of them is unknown.
    authorities: Vec<&'a Resource>,
}

impl<'a> Identity<'a> {
    fn of(
        configuration: &'a TerraformConfiguration,
        agent: &'a BootedAgent,
    ) -> Result<Option<Self>, RunFinding> {
        let authorities = resources_in(configuration, agent, "tls.ca_file", CERTIFICATE)?;
        let chain = resources_in(configuration, agent, "tls.cert_file", CERTIFICATE)?;
        let keys = resources_in(configuration, agent, "tls.key_file", KEY)?;
        let Some(request) = chain
            .first()
            .and_then(|leaf| request_of(configuration, leaf))
        else {
            return Ok(None);
        };
        if let Some(key) = keys.first()
            && let Some(needed) = source(configuration, request, "private_key_pem")
            && key.address != needed.address
        {
            let text = format!(
                "`{}` has the key `{}`, but its certificate is for `{}`",
                agent.machine.name, key.address, needed.address
            );
            return Err(problem(
                &agent.machine,
                text,
                &request.site_of("private_key_pem"),
            ));
        }
        Ok(Some(Self {
            configuration,
            agent,
            chain,
            request,
            authorities,
        }))
    }

    fn refused_by(&self, peer: &Self, side: Side) -> Option<RunFinding> {
        let (why, site) = self
            .broken_chain(peer, side)
            .or_else(|| self.missing_name(peer, side))?;
        let (refuser, name) = (&peer.agent.machine.name, &self.agent.machine.name);
        let text = format!("`{refuser}` rejects the certificate of `{name}`: {why}");
        Some(problem(&self.agent.machine, text, &site))
    }

    fn broken_chain(&self, peer: &Self, side: Side) -> Option<(String, Site)> {
        let mut certificate = self.chain[0];
        for _ in 0..=self.chain.len() {
            let (address, site) = (&certificate.address, certificate.site_of("ca_cert_pem"));
            let needed = if side == Side::Server {
                "server_auth"
            } else {
                "client_auth"
            };
            if let Some(problem) = missing_use(certificate, needed, &["server_auth", "client_auth"])
            {
                return Some(problem);
            }
            if peer.authorities.is_empty() || contains(&peer.authorities, certificate) {
                return None;
            }
            if certificate.id.kind == "tls_self_signed_cert" {
                let text = format!("`{address}` is self-signed, and not in its `ca_file`");
                return Some((text, site));
            }
            let issuer = source(self.configuration, certificate, "ca_cert_pem")?;
            if !contains(&peer.authorities, issuer) && !contains(&self.chain, issuer) {
                let text = format!("the issuer `{}` is not in its `ca_file`", issuer.address);
                return Some((text, site));
            }
            if let Some(problem) = self.cannot_sign(issuer, certificate) {
                return Some(problem);
            }
            certificate = issuer;
        }
        None
    }

    /// The common name counts only for the side that calls.
    fn missing_name(&self, peer: &Self, side: Side) -> Option<(String, Site)> {
        if !peer.agent.is_on("tls.verify_server_hostname") {
            return None;
        }
        let region = peer.agent.machine.region_of_nomad().to_lowercase();
        let mut names = texts(self.request, "dns_names")?;
        let mut roles = vec!["server", "*"];
        if side == Side::Caller {
            names.extend(texts(self.request, "subject[0].common_name")?);
            roles.insert(0, "client");
        }
        if peer.agent.is_made_up(&region)
            || roles
                .iter()
                .any(|role| names.contains(&format!("{role}.{region}.nomad")))
        {
            return None;
        }
        let text = format!("`dns_names` lacks `{}.{region}.nomad`", roles[0]);
        Some((text, self.request.site_of("dns_names")))
    }

    fn cannot_sign(&self, issuer: &Resource, certificate: &Resource) -> Option<(String, Site)> {
        if texts(issuer, "is_ca_certificate")? != ["true"] {
            let text = format!("`{}` lacks `is_ca_certificate = true`", issuer.address);
            return Some((text, issuer.site_of("is_ca_certificate")));
        }
        let same_kind = ["digital_signature", "key_encipherment", "crl_signing"];
        if let Some(problem) = missing_use(issuer, "cert_signing", &same_kind) {
            return Some(problem);
        }
        let used = source(self.configuration, certificate, "ca_private_key_pem")?;
        let request = request_of(self.configuration, issuer)?;
        let own = source(self.configuration, request, "private_key_pem")?;
        if used.address == own.address {
            return None;
        }
        let text = format!("`{}` is not the key of its issuer", used.address);
        Some((text, certificate.site_of("ca_private_key_pem")))
    }
}

/// A certificate without any use of the same kind is not restricted.
fn missing_use(certificate: &Resource, needed: &str, same_kind: &[&str]) -> Option<(String, Site)> {
    let uses = texts(certificate, "allowed_uses")?;
    let has = |wanted: &str| uses.iter().any(|name| name == wanted);
    if has(needed) || has("any_extended") || !same_kind.iter().any(|name| has(name)) {
        return None;
    }
    let text = format!(
        "`allowed_uses` of `{}` lacks `{needed}`",
        certificate.address
    );
    Some((text, certificate.site_of("allowed_uses")))
}

/// Returns the value or the elements of a field, in lower case; `None` if any is unknown.
fn texts(resource: &Resource, path: &str) -> Option<Vec<String>> {
    let values = match resource.given(path) {
        None => &[],
        Some(value) => value.elements().unwrap_or(std::slice::from_ref(value)),
    };
    values
        .iter()
        .map(|value| Some(value.to_text()?.to_lowercase()))
        .collect()
}

fn contains(resources: &[&Resource], wanted: &Resource) -> bool {
    resources
        .iter()
        .any(|resource| resource.address == wanted.address)
}

/// Returns the resource of the provider `tls` to which an argument refers.
fn source<'a>(
    configuration: &'a TerraformConfiguration,
    resource: &Resource,
    name: &str,
) -> Option<&'a Resource> {
    let expression = resource.field(name)?.unknown("")?.expression;
    configuration
        .resource(expression.rsplit_once('.')?.0)
        .filter(|source| is_of_tls(source))
}

fn is_of_tls(resource: &Resource) -> bool {
    !resource.id.data && resource.id.kind.starts_with("tls_")
}

fn request_of<'a>(
    configuration: &'a TerraformConfiguration,
    certificate: &'a Resource,
) -> Option<&'a Resource> {
    if certificate.id.kind == "tls_self_signed_cert" {
        Some(certificate)
    } else {
        source(configuration, certificate, "cert_request_pem")
    }
}

/// Returns the resources whose blocks with this label are in the file that a key names; none if it has other content, too.
fn resources_in<'a>(
    configuration: &'a TerraformConfiguration,
    agent: &BootedAgent,
    key: &str,
    label: &str,
) -> Result<Vec<&'a Resource>, RunFinding> {
    let (Some(setting), Some(path)) = (agent.machine.agent.get(key), agent.path(key)) else {
        return Ok(Vec::new());
    };
    let text = agent.disk().text(&path).unwrap_or_default();
    let mut named = Vec::new();
    let mut rest = text.to_owned();
    for resource in configuration
        .resources
        .iter()
        .filter(|resource| is_of_tls(resource))
    {
        let body = pem_body(resource);
        if text.contains(&body) {
            rest = rest.replace(&body, "");
            named.push((body, resource));
        }
    }
    if named.is_empty() || agent.is_made_up(&rest) {
        return Ok(Vec::new());
    }
    let lines: Vec<&str> = text.lines().map(str::trim_end).collect();
    let mut found = Vec::new();
    for block in lines.windows(3) {
        if block[0] != format!("-----BEGIN {label}-----") {
            continue;
        }
        let Some((_, resource)) = named.iter().find(|(body, _)| body == block[1].trim()) else {
            return Ok(Vec::new());
        };
        if block[2] == format!("-----END {label}-----") {
            found.push(*resource);
        }
    }
    if found.is_empty() {
        let text = format!(
            "{path} of `{}` has no {} in PEM format: it has another value of `{}`, or its lines are joined or indented",
            agent.machine.name,
            label.to_lowercase(),
            named[0].1.address
        );
        return Err(problem(&agent.machine, text, &setting.site));
    }
    Ok(found)
}
