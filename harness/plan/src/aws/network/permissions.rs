//! Checks whether a machine's role may call an action, according to the configuration: instance
//! profile, role, its policies and their statements. An action is allowed if a statement allows it for
//! all resources and none denies it. Anything outside of the configuration
//! is unknown: conditions, policies that are not defined there, boundaries.

use rehearse_hcl::source::Site;
use rehearse_hcl::value::Value;
use rehearse_jobspec::wildcard::Wildcards;
use rehearse_terraform::TerraformConfiguration;
use rehearse_terraform::resource::Resource;
use serde_json::Value as Json;

use super::policy::{
    self, ACTION, CONDITION, EFFECT, NOT_ACTION, NOT_RESOURCE, RESOURCE, one_or_more,
};
use crate::aws::machines::tags::text_or_expression;
use crate::aws::{PlannedMachine, TerraformFact, addresses};

const DESCRIBE: &str = "ec2:DescribeInstances";
const GET_PARAMETER: &str = "ssm:GetParameter";

pub(super) const NO_PROFILE: &str =
    "the machine has no `iam_instance_profile`, and EC2 rejects requests without a role";

/// AWS's own policies that agents often have: actions that they allow for all resources, and others that they may allow.
/// Only services whose calls are checked are listed.
#[rustfmt::skip]
const MANAGED_POLICIES: &[(&str, &str, &str)] = &[
    ("AdministratorAccess", "*", ""),
    ("AmazonEC2FullAccess", "ec2:* autoscaling:*", ""),
    ("AmazonEC2ReadOnlyAccess", "ec2:Describe* autoscaling:Describe*", "ec2:Get*"),
    ("PowerUserAccess", "ec2:* ssm:* s3:* secretsmanager:*", "*"),
    ("ReadOnlyAccess", "ec2:Describe* ssm:Get* s3:Get* s3:List*", "*"),
    ("ViewOnlyAccess", DESCRIBE, "*"),
    ("AmazonEC2ContainerRegistryReadOnly", "ecr:GetAuthorizationToken", "ecr:*"),
    ("AmazonS3FullAccess", "s3:*", ""),
    ("AmazonS3ReadOnlyAccess", "s3:Get* s3:List*", ""),
    ("AmazonSSMFullAccess", "ssm:*", "ec2:DescribeInstanceStatus"),
    ("AmazonSSMManagedInstanceCore", "ssm:GetParameter ssm:GetParameters", "ssm:Describe* ssm:GetD* ssm:GetManifest ssm:List* ssm:PutC* ssm:PutInventory ssm:Update*"),
    ("AmazonSSMReadOnlyAccess", "ssm:Describe* ssm:Get* ssm:List*", ""),
    ("CloudWatchAgentServerPolicy", "ec2:DescribeTags ec2:DescribeVolumes", GET_PARAMETER),
];

/// Returns the actions that a policy of AWS allows, and those that it may allow.
pub(super) fn managed_actions(name: &str) -> Option<(&'static str, &'static str)> {
    let (_, certain, possible) = MANAGED_POLICIES.iter().find(|(known, ..)| *known == name)?;
    Some((certain, possible))
}

/// A policy of a role.
pub(super) enum Policy<'a> {
    Document(Option<&'a Value>),
    /// One of AWS, by its name.
    Managed(String),
    /// One that is not in the configuration, by its ARN.
    Elsewhere(String),
}

/// Whether a role may call an action.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Permission {
    /// A policy allows it.
    Allowed,
    /// No policy allows it, or one denies it.
    Refused,
    /// This policy denies it, which overrides all others. A role has [`Permission::Refused`] instead.
    Denied,
    /// Unknown, with the reason.
    Unknown(String),
}

/// The role of a machine's instance profile, and whether it may call `ec2:DescribeInstances`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct RolePermissions {
    /// The role's name, or the known part of it.
    pub(crate) role: String,
    pub(crate) may_describe: Permission,
}

/// Returns the permissions of a machine's instance profile; `None` if it has no profile.
pub(crate) fn role_permissions(
    configuration: &TerraformConfiguration,
    machine: &PlannedMachine,
) -> Option<RolePermissions> {
    let all = Policies::of(configuration);
    Some(match all.role_of(machine)? {
        Ok(role) => RolePermissions {
            role: role.text("name").unwrap_or_else(|| role.id.name.clone()),
            may_describe: match combine(all.permissions(role, DESCRIBE)) {
                Permission::Denied => Permission::Refused,
                permission => permission,
            },
        },
        Err((kind, name)) => RolePermissions {
            may_describe: Permission::Unknown(format!(
                "the {kind} `{name}` is not in this configuration"
            )),
            role: name,
        },
    })
}

/// Returns the role of a machine if a policy lets it read all parameters, and no other can deny that.
pub(crate) fn reads_all_parameters<'c>(
    configuration: &'c TerraformConfiguration,
    machine: &PlannedMachine,
) -> Option<&'c Resource> {
    let all = Policies::of(configuration);
    let role = all.role_of(machine)?.ok()?;
    let mut permissions = all.permissions(role, GET_PARAMETER);
    permissions.retain(|permission| *permission != Permission::Refused);
    permissions.dedup();
    let is_unbounded = role.given("permissions_boundary").is_none();
    (is_unbounded && permissions == [Permission::Allowed]).then_some(role)
}

/// Returns the role of a machine's instance profile if it certainly may not call
/// `ec2:DescribeInstances`: all of its policies are known, and none of them allows it.
pub(crate) fn may_not_describe(
    configuration: &TerraformConfiguration,
    machine: &PlannedMachine,
) -> Option<String> {
    let permissions = role_permissions(configuration, machine)?;
    let all = Policies::of(configuration);
    // It may be unknown to which role a policy belongs. `aws_iam_policy_attachment` has a list of roles.
    for kind in ["aws_iam_role_policy", "aws_iam_role_policy_attachment"] {
        for policy in configuration.resources_of_type(kind) {
            let role = policy.field("role");
            if all.find_named("aws_iam_role", &addresses(role)).is_none()
                && role.and_then(Value::to_text).is_none()
            {
                return None;
            }
        }
    }
    if configuration.has("aws_iam_policy_attachment") {
        return None;
    }
    (permissions.may_describe == Permission::Refused).then_some(permissions.role)
}

/// Returns the place of the policy of a machine's role that names a service, or else of its first policy, or of the role.
pub(crate) fn place_of_policy(
    configuration: &TerraformConfiguration,
    machine: &PlannedMachine,
    service: &str,
) -> Option<Site> {
    let policies = Policies::of(configuration);
    let role = policies.role_of(machine)?.ok()?;
    let mut first = None;
    for policy in policies.of_role(role) {
        let Policy::Document(Some(document)) = policy else {
            continue;
        };
        let Some((resource, field)) = source_of(configuration, document) else {
            continue;
        };
        let text = resource.field(field)?.to_json().to_string();
        if text.contains(&format!("\"{service}:")) {
            return Some(resource.site_of(field));
        }
        first.get_or_insert_with(|| resource.site_of(field));
    }
    first.or_else(|| Some(role.site.clone()))
}

/// Returns the resource and the field in which the statements of a policy are written.
fn source_of<'c>(
    configuration: &'c TerraformConfiguration,
    document: &Value,
) -> Option<(&'c Resource, &'static str)> {
    if let Some(source) = policy::source(configuration, document)
        && source.field("statement").is_some()
    {
        return Some((source, "statement"));
    }
    let owner = configuration.resources.iter().find(|resource| {
        resource
            .field("policy")
            .is_some_and(|policy| std::ptr::eq(policy, document))
    })?;
    Some((owner, "policy"))
}

/// Returns the place of the trust policy of a machine's role, if that names services, but not EC2. The machine then
/// gets no keys.
pub(crate) fn distrusts_ec2(
    configuration: &TerraformConfiguration,
    machine: &PlannedMachine,
) -> Option<Site> {
    let role = Policies::of(configuration).role_of(machine)?.ok()?;
    let policy = match role.field("assume_role_policy")? {
        unknown @ Value::Unknown(_) => {
            policy::source(configuration, unknown)?.field("statement")?
        }
        known => known,
    };
    let text = policy.to_json().to_string();
    let is_for_others =
        policy.unknown("").is_none() && text.contains(".amazonaws.com") && !text.contains("ec2.");
    is_for_others.then(|| role.site_of("assume_role_policy"))
}

/// Returns the address of a resource from an expression for one of its attributes.
pub(super) fn without_attribute(expression: &str) -> String {
    let ends = [".id", ".name", ".arn", ".json"];
    let found = ends
        .into_iter()
        .find_map(|end| expression.strip_suffix(end));
    found.unwrap_or(expression).to_owned()
}

/// The resources that give a role a policy, each with the field that names the role.
const ATTACHMENTS: [(&str, &str); 3] = [
    ("aws_iam_role_policy", "role"),
    ("aws_iam_role_policy_attachment", "role"),
    ("aws_iam_policy_attachment", "roles"),
];

pub(super) struct Policies<'a> {
    configuration: &'a TerraformConfiguration,
}

impl<'a> Policies<'a> {
    pub(super) fn of(configuration: &'a TerraformConfiguration) -> Self {
        Self { configuration }
    }

    /// Returns whether a role may have a policy that is not found here.
    pub(super) fn may_be_incomplete(&self) -> bool {
        let configuration = self.configuration;
        let mut roles = configuration.resources_of_type("aws_iam_role");
        self.attachments().iter().any(|(_, role)| role.is_none())
            || roles.any(|role| {
                role.is_unknown("inline_policy") || role.is_unknown("managed_policy_arns")
            })
            || configuration.has("aws_iam_role_policy_attachments_exclusive")
            || configuration.may_lack("aws_iam_")
    }

    /// Returns each attachment with each of its roles; `None` for a role that is not found.
    fn attachments(&self) -> Vec<(&'a Resource, Option<&'a Resource>)> {
        let mut all = Vec::new();
        for (kind, field) in ATTACHMENTS {
            for attachment in self.configuration.resources_of_type(kind) {
                for name in addresses(attachment.field(field)) {
                    all.push((attachment, self.find_named("aws_iam_role", &[name])));
                }
            }
        }
        all
    }

    /// Returns the role of a machine, or the kind and the name of what is defined elsewhere; `None` without a profile.
    pub(super) fn role_of(
        &self,
        machine: &PlannedMachine,
    ) -> Option<Result<&'a Resource, (&'static str, String)>> {
        let profile = match &machine.profile {
            TerraformFact::Absent => return None,
            TerraformFact::Known { value, .. } => value.clone(),
            TerraformFact::Unknown { expression, .. } => without_attribute(expression),
        };
        // An ARN ends with the name.
        let name = profile
            .rsplit(":instance-profile/")
            .next()
            .unwrap_or(&profile)
            .to_owned();
        let Some(found) = self.find_named("aws_iam_instance_profile", &[profile, name.clone()])
        else {
            return Some(Err(("instance profile", name)));
        };
        let role = found.field("role");
        let found = self.find_named("aws_iam_role", &addresses(role));
        Some(found.ok_or_else(|| ("role", role.and_then(Value::to_text).unwrap_or(name))))
    }

    /// Returns the resource with this address or name.
    fn find_named(&self, kind: &'static str, names: &[String]) -> Option<&'a Resource> {
        self.configuration.resources_of_type(kind).find(|resource| {
            names.contains(&resource.address)
                || resource
                    .text("name")
                    .is_some_and(|name| names.contains(&name))
        })
    }

    /// Returns what each policy of a role says about the action.
    fn permissions(&self, role: &'a Resource, action: &str) -> Vec<Permission> {
        let policies = self.of_role(role).into_iter();
        policies
            .map(|policy| self.permission(policy, action))
            .collect()
    }

    fn permission(&self, policy: Policy<'_>, action: &str) -> Permission {
        match policy {
            Policy::Document(document) => self.document(document, action),
            Policy::Managed(name) => match managed_actions(&name) {
                Some((actions, _)) if has_action(actions.split(' '), action) => Permission::Allowed,
                // Policies only add permissions, so this one has no effect.
                Some(_) => Permission::Refused,
                None => Permission::Unknown(format!(
                    "the content of AWS's policy `{name}` is unknown here"
                )),
            },
            Policy::Elsewhere(arn) => {
                Permission::Unknown(format!("the policy `{arn}` is not in this configuration"))
            }
        }
    }

    pub(super) fn of_role(&self, role: &'a Resource) -> Vec<Policy<'a>> {
        let mut all = Vec::new();
        for block in role.list("inline_policy") {
            all.push(Policy::Document(block.attribute("policy")));
        }
        for arn in role.list("managed_policy_arns") {
            all.push(self.managed(Some(arn)));
        }
        for (attachment, owner) in self.attachments() {
            if owner.is_some_and(|owner| owner.address == role.address) {
                all.push(match attachment.id.kind.as_str() {
                    "aws_iam_role_policy" => Policy::Document(attachment.field("policy")),
                    _ => self.managed(attachment.field("policy_arn")),
                });
            }
        }
        all
    }

    /// Returns the policy with this ARN.
    fn managed(&self, arn: Option<&Value>) -> Policy<'a> {
        // The ARN may begin with a partition that is unknown.
        let text = arn.map(text_or_expression).unwrap_or_default();
        if let Some((_, name)) = text.rsplit_once(":iam::aws:policy/") {
            let name = name.rsplit('/').next().unwrap_or(name);
            return Policy::Managed(name.to_owned());
        }
        match self.find_named("aws_iam_policy", &addresses(arn)) {
            Some(policy) => Policy::Document(policy.field("policy")),
            None => Policy::Elsewhere(text),
        }
    }

    /// Evaluates a policy document: JSON, or a data source.
    fn document(&self, value: Option<&Value>, action: &str) -> Permission {
        let unknown =
            |what: &str| Permission::Unknown(format!("{what} is unknown before `terraform apply`"));
        match value {
            Some(Value::String(text)) => match serde_json::from_str::<Json>(text) {
                Ok(document) => evaluate_statements(&document["Statement"], action),
                Err(error) => Permission::Unknown(format!("a policy is not valid JSON: {error}")),
            },
            Some(Value::Unknown(reference)) => {
                let address = without_attribute(&reference.expression);
                let named = self.configuration.resource(&address);
                match named.filter(|resource| resource.id.data) {
                    Some(data) => evaluate_data_source(data, action),
                    None => unknown(&format!("`{address}`")),
                }
            }
            _ => unknown("a policy"),
        }
    }
}

/// Combines permissions: one that denies overrides all others, and one that allows is enough. Otherwise an unknown one
/// makes the result unknown.
fn combine(all: Vec<Permission>) -> Permission {
    let decisive = all.into_iter().min_by_key(|permission| match permission {
        Permission::Denied => 0,
        Permission::Allowed => 1,
        Permission::Unknown(_) => 2,
        Permission::Refused => 3,
    });
    decisive.unwrap_or(Permission::Refused)
}

/// Returns the effect of a statement; `None` if it does not apply to the action.
fn evaluate_statement(statement: &Json, wanted: &str) -> Option<Permission> {
    let texts = |field| {
        policy::values(statement, field)
            .iter()
            .filter_map(Json::as_str)
    };
    // Unknown values are in angle brackets.
    let mut actions = texts(ACTION).filter(|action| !action.contains('<'));
    let is_relevant = has_action(actions.clone(), wanted);
    let mut unsupported = [CONDITION, NOT_ACTION, NOT_RESOURCE].into_iter().flatten();
    if let Some(other) = unsupported.find(|name| !statement[*name].is_null()) {
        let may_apply = is_relevant || actions.next().is_none();
        return may_apply.then(|| Permission::Unknown(format!("a statement has {other}")));
    }
    if !is_relevant {
        return None;
    }
    match texts(RESOURCE).any(|resource| resource == "*") {
        true if denies(statement) => Some(Permission::Denied),
        true => Some(Permission::Allowed),
        // `ec2:DescribeInstances` does not support single resources, so such statements do not apply to it.
        false => (denies(statement) && wanted != DESCRIBE).then_some(Permission::Denied),
    }
}

fn denies(statement: &Json) -> bool {
    policy::values(statement, EFFECT) == ["Deny"]
}

fn evaluate_statements(statements: &Json, action: &str) -> Permission {
    let effects = |of_denials| {
        let mut all = Vec::new();
        for statement in one_or_more(statements) {
            if denies(statement) == of_denials {
                all.extend(evaluate_statement(statement, action));
            }
        }
        combine(all)
    };
    // A denial overrides all other statements.
    match effects(true) {
        Permission::Refused => effects(false),
        denial => denial,
    }
}

/// Returns whether one of these actions, which may contain wildcards, matches the wanted one. Case does not matter.
fn has_action<'a>(mut actions: impl Iterator<Item = &'a str>, wanted: &str) -> bool {
    let wanted = wanted.to_lowercase();
    actions.any(|action| Wildcards::StarAndQuestionMark.matches(&action.to_lowercase(), &wanted))
}

fn evaluate_data_source(data: &Resource, action: &str) -> Permission {
    let statements = data.field("statement").map_or(Json::Null, Value::to_json);
    let own = evaluate_statements(&statements, action);
    match (own, policy::inclusion(data)) {
        (Permission::Refused, Some(other)) => Permission::Unknown(format!(
            "`{}` includes other policies with `{other}`",
            data.address
        )),
        (decided, _) => decided,
    }
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use rehearse_terraform::{VariableInputs, read};

    use super::*;
    use crate::aws::AwsCluster;

    /// Returns a configuration with one machine, whose role has these policies.
    fn configured(policies: &str) -> (TerraformConfiguration, AwsCluster) {
        let scratch = tempfile::tempdir().unwrap();
        let text = format!(
            r#"
provider "aws" {{ region = "us-east-2" }}
resource "aws_instance" "server" {{
  ami = "ami-1"
  instance_type = "t3.small"
  iam_instance_profile = aws_iam_instance_profile.nomad.name
  tags = {{ Name = "server-1" }}
}}
resource "aws_iam_instance_profile" "nomad" {{
  role = aws_iam_role.nomad.name
}}
resource "aws_iam_role" "nomad" {{
  name = "nomad"
  assume_role_policy = "{{}}"
}}
{policies}
"#
        );
        std::fs::write(scratch.path().join("main.tf"), text).unwrap();
        let configuration = read(scratch.path(), &VariableInputs::default()).unwrap();
        let cluster = AwsCluster::of(&configuration, Path::new("."));
        (configuration, cluster)
    }

    /// Returns the permissions of the machine in such a configuration.
    fn granted_by(policies: &str) -> Option<RolePermissions> {
        let (configuration, cluster) = configured(policies);
        role_permissions(&configuration, &cluster.machines[0])
    }

    fn policy(statements: &str) -> String {
        format!(
            r#"
resource "aws_iam_role_policy" "find" {{
  role   = aws_iam_role.nomad.id
  policy = jsonencode({{ Version = "2012-10-17", Statement = [{statements}] }})
}}"#
        )
    }

    const ALLOW: &str = r#"{ Effect = "Allow", Action = "ec2:Describe*", Resource = "*" }"#;

    #[track_caller]
    fn assert_may(policies: &str, wanted: &Permission) {
        let granted = granted_by(policies).unwrap();
        assert_eq!(granted.role, "nomad");
        assert_eq!(granted.may_describe, *wanted, "{policies}");
    }

    #[test]
    fn a_statement_must_allow_the_action_for_all_resources() {
        assert_may(&policy(ALLOW), &Permission::Allowed);
        assert_may("", &Permission::Refused);
        for statement in [
            r#"{ Effect = "Allow", Action = ["ec2:DescribeInstances"], Resource = ["arn:aws:ec2:*:*:instance/*"] }"#,
            r#"{ Effect = "Allow", Action = ["ec2:DescribeTags", "ssm:*"], Resource = "*" }"#,
        ] {
            assert_may(&policy(statement), &Permission::Refused);
        }
        let deny = r#"{ Effect = "Deny", Action = "EC2:*Instances", Resource = "*" }"#;
        assert_may(&policy(&format!("{ALLOW}, {deny}")), &Permission::Refused);
        // Also in another policy.
        let other = policy(deny).replace("\"find\"", "\"deny\"");
        assert_may(&format!("{}{other}", policy(ALLOW)), &Permission::Refused);
    }

    #[test]
    fn a_missing_permission_is_only_reported_if_all_policies_are_known() {
        let role_without_permission = |policies: &str| {
            let (configuration, cluster) = configured(policies);
            may_not_describe(&configuration, &cluster.machines[0])
        };
        assert_eq!(role_without_permission(""), Some("nomad".to_owned()));
        let other = r#"{ Effect = "Allow", Action = "ssm:*", Resource = "*" }"#;
        assert_eq!(
            role_without_permission(&policy(other)),
            Some("nomad".to_owned())
        );
        assert_eq!(role_without_permission(&policy(ALLOW)), None);
        let elsewhere = policy(ALLOW).replace("aws_iam_role.nomad.id", "aws_lb.some.name");
        assert_eq!(
            role_without_permission(&format!("resource \"aws_lb\" \"some\" {{}}\n{elsewhere}")),
            None
        );
        let listed = "resource \"aws_iam_policy_attachment\" \"a\" {\n  roles = [\"nomad\"]\n}";
        assert_eq!(role_without_permission(listed), None);
    }

    #[test]
    fn policies_are_found_in_all_resources_that_attach_them() {
        let data = r#"
data "aws_iam_policy_document" "find" {
  statement {
    actions   = ["ec2:DescribeInstances"]
    resources = ["*"]
  }
}
resource "aws_iam_policy" "find" { policy = data.aws_iam_policy_document.find.json }
resource "aws_iam_role_policy_attachment" "find" {
  role       = aws_iam_role.nomad.name
  policy_arn = aws_iam_policy.find.arn
}"#;
        assert_may(data, &Permission::Allowed);
        let listed = data
            .replace(
                "aws_iam_role_policy_attachment",
                "aws_iam_policy_attachment",
            )
            .replace(
                "role       = aws_iam_role.nomad.name",
                "roles      = [aws_iam_role.nomad.name]",
            );
        assert_may(&listed, &Permission::Allowed);
        let managed = |name: &str| {
            format!(
                r#"
resource "aws_iam_role_policy_attachment" "aws" {{
  role       = "nomad"
  policy_arn = "arn:aws:iam::aws:policy/{name}"
}}"#
            )
        };
        assert_may(&managed("AmazonEC2ReadOnlyAccess"), &Permission::Allowed);
        assert_may(
            &managed("AmazonSSMManagedInstanceCore"),
            &Permission::Refused,
        );
        let unknown = Permission::Unknown(
            "the content of AWS's policy `SecurityAudit` is unknown here".to_owned(),
        );
        assert_may(&managed("SecurityAudit"), &unknown);
        // The policy of another role has no effect.
        let other = policy(ALLOW).replace("aws_iam_role.nomad.id", "\"other\"");
        assert_may(&other, &Permission::Refused);
    }

    #[test]
    fn statements_with_conditions_have_an_unknown_effect() {
        let condition =
            r#"{ Effect = "Allow", Action = "ec2:*", Resource = "*", Condition = { Bool = {} } }"#;
        let unknown = Permission::Unknown("a statement has Condition".to_owned());
        assert_may(&policy(condition), &unknown);
    }
}
