//! The processor architectures of instance types.

use rehearse_nomad::spec::Arch;

/// Returns the architecture of an instance type; `None` if the text is not a type.
///
/// In AWS's names, a `g` directly after the generation's digits means Graviton (`t4g`, `m7gd`,
/// `im4gn`). `a1` was the first one and is older than this rule.
pub(crate) fn arch_of(instance_type: &str) -> Option<Arch> {
    let (family, size) = instance_type.split_once('.')?;
    let letters = family.find(|c: char| c.is_ascii_digit())?;
    if letters == 0 || size.is_empty() || !family.starts_with(|c: char| c.is_ascii_lowercase()) {
        return None;
    }
    let attributes = family[letters..].trim_start_matches(|c: char| c.is_ascii_digit());
    let arm = family == "a1" || attributes.starts_with('g') || family.starts_with("mac2");
    Some(if arm { Arch::Arm64 } else { Arch::Amd64 })
}

#[cfg(test)]
mod tests {
    use rehearse_nomad::spec::Arch;

    use super::arch_of;

    #[test]
    fn a_g_after_the_generation_is_a_graviton() {
        for arm in [
            "t4g.small",
            "m7gd.large",
            "im4gn.xlarge",
            "a1.medium",
            "g5g.xlarge",
            "c8gn.metal-24xl",
        ] {
            assert_eq!(arch_of(arm), Some(Arch::Arm64), "{arm}");
        }
        for amd in [
            "t3.micro",
            "g4dn.xlarge",
            "m7a.large",
            "x2iedn.32xlarge",
            "u-6tb1.metal",
            "g5.xlarge",
        ] {
            assert_eq!(arch_of(amd), Some(Arch::Amd64), "{amd}");
        }
        assert_eq!(arch_of("large"), None);
        assert_eq!(arch_of("${type}"), None);
    }
}
