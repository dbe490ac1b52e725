//! Everything that a run may have to assume about production, and the option with which the user supplies it.

use rehearse_nomad::accept::ConcernKind;
use rehearse_nomad::companion::Product;
use rehearse_nomad::finding::{RunFinding, RunFindingKind, RunFindingSubject};
use rehearse_nomad::remedy::{Remedy, UserOption};

/// The topic of tasks whose programs did not run.
pub const STAND_INS: &str = "tasks work, although stand-ins ran in their place";

/// Something that must be true in production.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Assumption {
    Enterprise,
    Hcl1,
    Rendered,
    Region(String),
    Namespace(String),
    Datacenter(String),
    NodePool(String),
    /// The attribute, the operator and the value.
    Constraint([String; 3]),
    Clients(u64),
    /// The name of a resource, and how much of it one instance needs.
    Size(&'static str, u64),
    FreePort(u64),
    SeparateJobs(String),
    Network(String),
    Dns,
    Route(String),
    DockerOption(String),
    Login(String),
    /// An image, the architecture of the clients, and that on which it ran.
    ImageArch([String; 3]),
    HostPath(String),
    HostVolume(String),
    Storage(String),
    Exec,
    Chroot(String),
    User(String),
    /// The `uid` or `gid` of a template.
    Owner(u64),
    /// Why a task cannot run its own program here.
    Program(String),
    Download,
    /// The request for an artifact would contain a placeholder.
    WithheldDownload,
    Check(String),
    Connect,
    Consul,
    /// Templates may use the client's token.
    ConsulToken,
    Vault,
    VaultRole(String),
    VaultEngine(String),
    /// What simulated agents leave out.
    NotSimulated(String),
    /// Its name, and the value that was made up.
    JobVariable(String, String),
    Variable(String),
    Secret(String),
    Key(String),
    /// The job, and the path of a variable.
    Policy(String, String),
    Service(String),
}

/// How the user replaces an assumption by the truth.
enum Supply {
    /// With this option, the run tests it.
    Test(Remedy),
    /// No run can test it, so the user confirms it with this value of `--fact`.
    Confirm(String),
    /// There is no option to suggest.
    Nothing,
}

fn vault_secret(path: &str) -> Remedy {
    UserOption::VaultSecret.with_quoted(format!("{path}:KEY=VALUE"))
}

/// Returns the option that fills a path or a host volume of the clients.
pub(super) fn client_files(target: &str) -> Remedy {
    UserOption::ClientFiles.with_quoted(format!("{target}=PATH"))
}

/// Returns a constraint as a value of `--fact`, with `gap` around its operator.
fn constraint_fact([attribute, operator, value]: [&String; 3], gap: &str) -> String {
    let mut parts = vec![attribute.trim_matches(['$', '{', '}']), operator, value];
    parts.retain(|part| !part.is_empty());
    parts.join(gap)
}

impl Assumption {
    #[rustfmt::skip]
    fn describe(&self) -> (String, Supply) {
        use Supply::{Confirm, Nothing, Test};
        match self {
            Self::Enterprise => ("production runs Nomad Enterprise".into(), Confirm("enterprise".into())),
            Self::Hcl1 => ("you submit this file with `-hcl1`, to Nomad 1.8 or older".into(), Confirm("hcl1".into())),
            Self::Rendered => ("the `[[ ]]` in this file need no rendering".into(), Confirm("rendered".into())),
            Self::Region(name) => (format!("production is the region `{name}`"), Test(UserOption::Region.with_quoted(name))),
            Self::Namespace(name) => (format!("the namespace `{name}` exists"), Confirm(format!("namespace={name}"))),
            Self::Datacenter(name) => (format!("there are clients in the datacenter `{name}`"), Confirm(format!("datacenter={name}"))),
            Self::NodePool(name) => (format!("there are clients in the node pool `{name}`"), Confirm(format!("node-pool={name}"))),
            Self::Constraint([attribute, operator, value]) => (
                format!("there are clients with `{}`", format!("{attribute} {operator} {value}").trim()),
                Confirm(constraint_fact([attribute, operator, value], if operator.contains(char::is_alphabetic) { " " } else { "" })),
            ),
            Self::Clients(count) => (format!("{count} clients can run this group, one for each instance"), Test(UserOption::Clients.with(count))),
            Self::Size(name, amount) => (format!("clients have room for `{name} = {amount}`"), Confirm(format!("{name}={amount}"))),
            Self::FreePort(port) => (format!("enough clients have port {port} free"), Confirm(format!("free-port={port}"))),
            Self::SeparateJobs(id) => (format!("the jobs called `{id}` are for different clusters, so that neither replaces the other"), Confirm(format!("separate-jobs={id}"))),
            Self::Network(name) => (format!("clients have the network `{name}`, and the job works in it"), Confirm(format!("network={name}"))),
            Self::Dns => ("the name servers in `dns` respond".into(), Confirm("dns".into())),
            Self::Route(name) => (format!("other machines reach service `{name}` at the address of its container"), Confirm(format!("route={name}"))),
            Self::DockerOption(name) => (format!("clients allow and support `{name}`, which was not tested"), Confirm(format!("docker={name}"))),
            Self::Login(user) => (format!("the registry lets clients log in as `{user}`"), Confirm(format!("login={user}"))),
            Self::ImageArch([image, wanted, ran]) => (format!("`{image}` works on {wanted}, although this engine ran its image for {ran}"), Confirm(format!("image={image}"))),
            Self::HostPath(path) => (format!("clients have `{path}`, and let tasks use it"), Confirm(format!("path={path}"))),
            Self::HostVolume(name) => (format!("a client has the host volume `{name}`"), Test(UserOption::HostVolume.with_quoted(format!("{name}=CLIENTS")))),
            Self::Storage(name) => (format!("the volume `{name}` exists, and clients can mount it"), Confirm(format!("volume={name}"))),
            Self::Exec => ("this task also works as `exec` runs it: without root, in a chroot, and within its `memory`".into(), Confirm("exec".into())),
            Self::Chroot(path) => (format!("the clients' `chroot_env` has `{path}`, which `exec` does not see by default"), Confirm(format!("chroot={path}"))),
            Self::User(name) => (format!("clients have the user `{name}`, and let tasks run as it"), Confirm(format!("user={name}"))),
            Self::Owner(id) => (format!("the task may read a file that belongs to ID {id}"), Confirm(format!("owner={id}"))),
            Self::Program(why) => (format!("this task works, although a stand-in ran in place of {why}"), Nothing),
            Self::Download => ("this artifact can be downloaded, and has what the task needs".into(), Test(UserOption::Pull.with("missing"))),
            Self::WithheldDownload => ("this artifact can be downloaded with real values in place of its placeholders, and has what the task needs".into(), Nothing),
            Self::Check(name) => (format!("this check of `{name}` passes as it is written"), Confirm(format!("check={name}"))),
            Self::Connect => ("Consul Connect works, and its intentions allow these connections".into(), Confirm("connect".into())),
            Self::Consul => ("production has Consul, which this needs".into(), Test(UserOption::Consul.into())),
            Self::ConsulToken => ("clients have `template.use_client_consul_token`, or give this task a Consul identity: from Nomad 2.0.4 on, its template cannot read a Consul with ACLs otherwise".into(), Confirm("consul-token".into())),
            Self::Vault => ("production has Vault, with the secrets of this task".into(), Test(UserOption::Vault.into())),
            Self::VaultRole(name) => (format!("Vault has the role `{name}`, with which this task may log in and read its secrets"), Confirm(format!("vault-role={name}"))),
            Self::VaultEngine(path) => (format!("Vault responds to a request to `{path}`"), Confirm(format!("vault-path={path}"))),
            Self::NotSimulated(what) => (format!("the job also works with {what}"), Test(UserOption::Engine.with("binary --nomad-binary PATH"))),
            Self::JobVariable(name, _) => (format!("the variable `{name}` gets a value"), Test(UserOption::JobVar.with_quoted(format!("{name}=VALUE")))),
            Self::Variable(path) => (format!("the Nomad variable `{path}` has the keys that this template reads"), Test(UserOption::NomadVar.with_quoted(format!("{path}:KEY=VALUE")))),
            Self::Secret(path) => (format!("the secret `{path}` has the keys that this template reads"), Test(vault_secret(path))),
            Self::Key(key) => (format!("Consul has the key `{key}`"), Test(UserOption::ConsulKey.with_quoted(format!("{key}=VALUE")))),
            Self::Policy(job, path) => (format!("an ACL policy lets this task read `{path}`"), Test(UserOption::AclPolicy.with_quoted(format!("{job}=FILE")))),
            Self::Service(name) => (format!("another job registers the service `{name}`"), Confirm(format!("service={name}"))),
        }
    }

    /// Returns what must be true.
    pub fn statement(&self) -> String {
        self.describe().0
    }

    /// Returns the option that gives a task the real thing.
    pub(super) fn option(&self) -> Option<Remedy> {
        match (self, self.describe().1) {
            // A copy cannot replace the client's whole disk.
            (Self::HostPath(path), _) if path == "/" => None,
            (Self::HostPath(path), _) => Some(client_files(path)),
            (Self::VaultEngine(path), _) if !path.is_empty() => Some(vault_secret(path)),
            (_, Supply::Test(option)) => Some(option),
            (_, Supply::Confirm(_) | Supply::Nothing) => None,
        }
    }

    /// Returns whether one of these values of `--fact` confirms it.
    pub fn is_confirmed_by(&self, facts: &[String]) -> bool {
        if let Self::Constraint(parts) = self {
            return ["", " "]
                .iter()
                .any(|gap| facts.contains(&constraint_fact(parts.each_ref(), gap)));
        }
        self.confirmation()
            .is_some_and(|fact| facts.contains(&fact))
    }

    pub(super) fn confirmation(&self) -> Option<String> {
        match (self, self.describe().1) {
            (Self::HostVolume(name), _) => Some(format!("volume={name}")),
            (_, Supply::Confirm(fact)) => Some(fact),
            (_, Supply::Test(_) | Supply::Nothing) => None,
        }
    }

    /// Returns whether another assumption is true if this one is.
    pub(super) fn implies(&self, other: &Self) -> bool {
        match (self, other) {
            (Self::Size(name, amount), Self::Size(same, less)) => name == same && less <= amount,
            (Self::Clients(count), Self::Clients(fewer)) => fewer <= count,
            // Their texts name images and lines, which differ between versions.
            (Self::Program(_), Self::Program(_))
            | (Self::NotSimulated(_), Self::NotSimulated(_)) => true,
            _ => self == other,
        }
    }

    /// Returns what all assumptions of its kind say. There are at most nine kinds.
    #[rustfmt::skip]
    fn topic(&self) -> String {
        use Assumption::*;
        let topic = match self {
            Program(_) => STAND_INS,
            Constraint([attribute, operator, _]) if super::constraints::names_one_machine(attribute, operator) => "jobs that are pinned to one machine may be down while it is drained",
            Enterprise | Region(_) | Namespace(_) | Datacenter(_) | NodePool(_) | Constraint(_) | Clients(_) | Size(..) | SeparateJobs(_) => "the cluster has the namespaces and clients that the jobs ask for",
            FreePort(_) | Network(_) | Dns | Route(_) | Connect | Service(_) => "networks, Connect and services of other jobs work",
            HostPath(_) | HostVolume(_) | Storage(_) => "volumes and directories exist",
            Consul | Vault => &format!("what was mocked also works with Consul and Vault ({}, {})", UserOption::Consul, UserOption::Vault),
            JobVariable(..) => &format!("variables of the files get values ({})", UserOption::JobVar),
            Variable(_) | Secret(_) | Key(_) | ConsulToken | Policy(..) | VaultRole(_) | VaultEngine(_) => &format!("templates get their values ({}, {}, {}, {})", UserOption::NomadVar, UserOption::VaultSecret, UserOption::ConsulKey, UserOption::AclPolicy),
            Hcl1 | Rendered | DockerOption(_) | Login(_) | ImageArch(_) | Exec | Chroot(_) | User(_) | Owner(_) | Check(_) | Download | WithheldDownload | NotSimulated(_) => "settings and downloads that were left out work",
        };
        topic.to_owned()
    }

    /// Returns the finding that a job has not run as it is, if that is what this means. A mock is such a stand-in,
    /// unless it is among those that the user has `chosen`.
    pub fn stand_in(&self, job: &str, place: &str, chosen: &[Product]) -> Option<RunFinding> {
        let (product, real, mock) = match self {
            Self::Program(why) => {
                let finding = RunFindingKind::Unproven
                    .with(format!("a stand-in ran in place of {why}"))
                    .naming(place)
                    .about(RunFindingSubject::Topic(STAND_INS.to_owned()));
                return Some(ConcernKind::StandIn.of(job).with(finding));
            }
            Self::Consul => (Product::Consul, UserOption::Consul, UserOption::NoConsul),
            Self::Vault => (Product::Vault, UserOption::Vault, UserOption::NoVault),
            _ => return None,
        };
        if chosen.contains(&product) {
            return None;
        }

        let remedy = format!("Start the cluster with {real}, or choose the mock with {mock}");
        let finding = RunFindingKind::Unproven
            .with(format!("a mock ran in place of {product}"))
            .naming(place)
            .with_remedy(". ", remedy);
        Some(ConcernKind::Mock.of(job).with(finding))
    }

    /// Returns the assumption, its place, and the option that supplies it.
    pub fn finding(&self, place: &str) -> RunFinding {
        let (statement, supply) = self.describe();
        let topic = RunFindingSubject::Topic(self.topic());
        let mut finding = RunFindingKind::Assumed
            .with(statement)
            .naming(place)
            .about(topic);
        finding
            .subjects
            .extend(self.confirmation().map(RunFindingSubject::Fact));
        let remedy = match supply {
            Supply::Confirm(fact) => format!("If so, add {}", UserOption::Fact.with_quoted(fact)),
            Supply::Nothing => return finding,
            Supply::Test(option) => format!("To test it, add {option}"),
        };
        finding.with_remedy(". ", remedy)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the value that a shell passes if the user types the `--fact` of a finding.
    fn printed_fact(finding: &RunFinding) -> String {
        let (_, option) = finding.text.rsplit_once("`--fact ").expect(&finding.text);
        let script = format!("printf %s {}", option.trim_end_matches('`'));
        let shell = std::process::Command::new("sh")
            .args(["-c", &script])
            .output();
        String::from_utf8(shell.unwrap().stdout).unwrap()
    }

    #[test]
    fn each_printed_fact_confirms_its_assumption() {
        use Assumption::*;
        let name = || "a b'$c".to_owned();
        let constraint =
            |operator: &str| Constraint(["${meta.a}", operator, ">= 1"].map(str::to_owned));
        // `applications/hints.rs` has the assumptions that another option tests.
        #[rustfmt::skip]
    let all = [
        Enterprise, Hcl1, Rendered, Namespace(name()), Datacenter(name()), NodePool(name()), constraint("="),
        constraint("version"), Size("memory", 1), FreePort(1), SeparateJobs(name()), Network(name()), Dns,
        Route(name()), DockerOption(name()), Login(name()), ImageArch([name(), name(), name()]), HostPath(name()),
        Storage(name()), Exec, Chroot(name()), User(name()), Owner(1), Check(name()), Connect, ConsulToken,
        VaultRole(name()), VaultEngine(name()), Service(name()),
    ];
        for (index, fact) in all.iter().enumerate() {
            let given = [printed_fact(&fact.finding("a.hcl:1"))];
            for (other_index, other) in all.iter().enumerate() {
                assert_eq!(
                    other.is_confirmed_by(&given),
                    index == other_index,
                    "{given:?}"
                );
            }
        }
    }
}
