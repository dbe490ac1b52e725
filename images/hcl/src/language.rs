//! The differences between the languages that use HCL: their functions, and their templates.

#[derive(Debug)]
pub struct Language {
    /// The names of its functions. `name=other` is computed by the function `other` in the table.
    functions: &'static str,
    /// Functions that exist, but are not computed here, because their results are random, depend on the
    /// time, or need a key.
    unevaluated: &'static str,
    /// Whether templates are evaluated from the parser's result. This is necessary if expressions were
    /// changed after parsing. Otherwise their text is used, which gives the same result as Terraform.
    pub(crate) parsed_templates: bool,
}

/// The meaning of a function's name.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Named {
    /// The function with this name in the table.
    Computed(&'static str),
    /// It exists, but is not computed here.
    Unevaluated,
    /// It does not exist.
    Unknown,
}

impl Language {
    /// Returns the meaning of a function's name.
    pub(crate) fn function(&self, name: &str) -> Named {
        for known in self.functions.split_whitespace() {
            let (own, computed) = known.split_once('=').unwrap_or((known, known));
            if own == name {
                return Named::Computed(computed);
            }
        }
        let mut unevaluated = self.unevaluated.split_whitespace();
        if unevaluated.any(|known| known == name) {
            Named::Unevaluated
        } else {
            Named::Unknown
        }
    }

    /// Returns whether it has any functions.
    pub(crate) fn has_functions(&self) -> bool {
        !self.functions.is_empty()
    }
}

/// Terraform 1.15, with additional functions of OpenTofu 1.12: `base64gunzip`, `cidrcontains`,
/// `urldecode`.
pub(crate) static TERRAFORM: Language = Language {
    functions: "\
        abs abspath alltrue anytrue base64decode base64encode base64gunzip base64gzip base64sha256 \
        base64sha512 basename can ceil chomp chunklist cidrcontains cidrhost cidrnetmask cidrsubnet \
        cidrsubnets coalesce coalescelist compact concat contains convert csvdecode dirname distinct element \
        endswith ephemeralasnull file filebase64 filebase64sha256 filebase64sha512 fileexists filemd5 \
        fileset filesha1 filesha256 filesha512 flatten floor format formatdate formatlist indent index \
        issensitive join jsondecode jsonencode keys length lookup lower matchkeys max md5 merge min \
        nonsensitive one parseint pathexpand pow range regex regexall replace reverse sensitive \
        setintersection setproduct setsubtract setunion sha1 sha256 sha512 signum slice sort split \
        startswith strcontains strrev substr sum templatefile templatestring timeadd timecmp title tobool \
        tolist tomap tonumber toset tostring transpose trim trimprefix trimspace trimsuffix try upper \
        urldecode urlencode uuidv5 values yamldecode yamlencode zipmap",
    unevaluated: "\
        bcrypt flip_sensitive log plantimestamp rsadecrypt textdecodebase64 textencodebase64 timestamp type \
        uuid",
    parsed_templates: false,
};

/// Job files of Nomad 2.0. Some functions have the same name as in Terraform, but another meaning.
pub static JOB_FILES: Language = Language {
    functions: "\
        abs abspath base64decode base64encode basename can ceil chomp chunklist cidrhost cidrnetmask \
        cidrsubnet cidrsubnets coalesce=first_not_null coalescelist compact concat contains convert \
        csvdecode dirname distinct element file filebase64 fileexists fileset flatten floor format \
        formatdate formatlist indent index=element_at join jsondecode jsonencode keys length lookup lower \
        max md5 merge min parseint pathexpand pow range regex_replace replace=replace_text reverse=strrev \
        setintersection setproduct setunion sha1 sha256 sha512 signum slice sort split strlen strrev substr \
        timeadd title trim trimprefix trimspace trimsuffix try upper urlencode uuidv4 uuidv5 values \
        yamldecode yamlencode zipmap",
    unevaluated: "bcrypt log rsadecrypt",
    parsed_templates: true,
};

/// Scenarios: functions that compute values. Selections of agents look like functions, but are not.
pub static SCENARIOS: Language = Language {
    functions: "\
        abs ceil coalesce=first_not_null concat contains distinct element flatten floor format join \
        jsondecode jsonencode keys length lookup lower max merge min range replace=replace_text slice sort \
        split substr title trim trimprefix trimspace trimsuffix try upper values yamldecode yamlencode \
        zipmap",
    unevaluated: "",
    parsed_templates: false,
};

/// Variables files for job files, which have no functions.
pub static JOB_VALUES: Language = Language {
    functions: "",
    unevaluated: "",
    parsed_templates: true,
};

#[cfg(test)]
mod tests {
    use super::*;
    use crate::functions;

    #[test]
    fn each_name_of_a_language_has_its_function() {
        for language in [&TERRAFORM, &JOB_FILES, &SCENARIOS] {
            for known in language.functions.split_whitespace() {
                let name = known.split('=').next().unwrap();
                let Named::Computed(computed) = language.function(name) else {
                    panic!("{name}");
                };
                assert!(functions::exists(computed), "{name} is `{computed}`");
            }
        }
        assert_eq!(JOB_FILES.function("reverse"), Named::Computed("strrev"));
        assert_eq!(JOB_FILES.function("tostring"), Named::Unknown);
        assert_eq!(TERRAFORM.function("uuid"), Named::Unevaluated);
    }
}
