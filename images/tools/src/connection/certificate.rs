//! Reads the names in a caller's certificate.

use rustls::pki_types::CertificateDer;
use webpki::EndEntityCert;
use yasna::{ASN1Result, BERReader};

/// The object identifier of the common name (RFC 4519).
const COMMON_NAME: [u64; 4] = [2, 5, 4, 3];

/// Returns the common names and the DNS names of a certificate. Nomad checks both.
pub(super) fn names(certificate: &CertificateDer<'_>) -> Vec<String> {
    let Ok(certificate) = EndEntityCert::try_from(certificate) else {
        return Vec::new();
    };
    let mut names = common_names(certificate.subject()).unwrap_or_default();
    names.extend(certificate.valid_dns_names().map(str::to_owned));
    names
}

/// A subject is a list of sets of attributes (RFC 5280, 4.1.2.4). webpki returns it without the list's header.
fn common_names(subject: &[u8]) -> ASN1Result<Vec<String>> {
    let list =
        yasna::construct_der(|list| list.write_sequence(|sets| sets.next().write_der(subject)));
    let sets = yasna::parse_ber(&list, |list| {
        list.collect_sequence_of(|set| set.collect_set_of(common_name))
    })?;
    Ok(sets.into_iter().flatten().flatten().collect())
}

/// Reads an attribute. Returns its text if it is a common name.
fn common_name(attribute: BERReader<'_, '_>) -> ASN1Result<Option<String>> {
    attribute.read_sequence(|fields| {
        let kind = fields.next().read_oid()?;
        let value = fields.next().read_tagged_der()?;
        let text = value.as_str().filter(|_| kind.components() == &COMMON_NAME);
        Ok(text.map(str::to_owned))
    })
}

#[cfg(test)]
mod tests {
    use rcgen::{CertificateParams, DistinguishedName, DnType, DnValue, KeyPair};

    use super::*;

    fn names_of(subject: Vec<(DnType, DnValue)>, alternatives: &[&str]) -> Vec<String> {
        let alternatives: Vec<String> = alternatives.iter().map(|&name| name.into()).collect();
        let mut params = CertificateParams::new(alternatives).unwrap();
        params.distinguished_name = DistinguishedName::new();
        for (kind, value) in subject {
            params.distinguished_name.push(kind, value);
        }
        let key = KeyPair::generate().unwrap();
        names(params.self_signed(&key).unwrap().der())
    }

    #[test]
    fn only_the_common_name_and_dns_names_are_returned() {
        let subject = vec![
            (DnType::OrganizationName, "server.global.nomad".into()),
            (DnType::CommonName, "client.global.nomad".into()),
            (DnType::LocalityName, "Köln".into()),
        ];
        assert_eq!(
            names_of(subject, &["localhost", "127.0.0.1", "*.global.nomad"]),
            ["client.global.nomad", "localhost", "*.global.nomad"]
        );
    }

    /// Go writes a `PrintableString`, and OpenSSL a `UTF8String`.
    #[test]
    fn a_common_name_can_have_each_of_the_usual_types() {
        let name = "server.global.nomad";
        for value in [
            DnValue::PrintableString(name.try_into().unwrap()),
            DnValue::Ia5String(name.try_into().unwrap()),
            DnValue::Utf8String(name.to_owned()),
        ] {
            assert_eq!(names_of(vec![(DnType::CommonName, value)], &[]), [name]);
        }
    }

    #[test]
    fn a_certificate_without_a_subject_has_its_dns_names() {
        assert_eq!(names_of(Vec::new(), &["a.example"]), ["a.example"]);
    }

    #[test]
    fn other_bytes_have_no_names() {
        assert!(names(&CertificateDer::from(vec![0x30, 0x00])).is_empty());
    }
}
