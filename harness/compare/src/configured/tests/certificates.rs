//! Judges when certificates expire.

use rehearse_nomad::exit::Exit;
use rehearse_nomad::inventory::Inventory;
use serde_json::json;

use super::inventories::{LIVE, LOCAL, client, inventory, outcome};
use crate::Gate;
use crate::schema::schema_errors;

/// Returns the inventory of a day, on which the certificate of the second client expires on another.
fn taken(kind: &str, day: &str, expires_on: &str) -> Inventory {
    let clients = ["ip-1", "ip-2"].map(|name| client(&[("/machine", json!(name))]));
    let certificates = json!([
        { "kind": "leaf", "expires_at": format!("{expires_on}T00:00:00Z"), "agents": ["client-2"] },
        { "kind": "ca", "expires_at": "2040-01-01T00:00:00Z", "agents": ["client-1", "client-2"] },
    ]);
    Inventory {
        taken_at: format!("{day}T00:00:00Z"),
        certificates: serde_json::from_value(certificates).unwrap(),
        ..inventory(kind, &clients)
    }
}

/// Returns the exit code, which must not depend on the order.
fn exit(one: &Inventory, other: &Inventory) -> Exit {
    let exits = [[one, other], [other, one]].map(|sides| outcome(sides, &[], Gate::All).exit());
    assert_eq!(exits[0], exits[1]);
    exits[0]
}

#[test]
fn a_certificate_fails_a_comparison_from_30_days_before_it_expires() {
    let baseline = taken(LIVE, "2030-01-01", "2030-07-31");
    assert_eq!(
        exit(&baseline, &taken(LIVE, "2030-06-30", "2030-07-31")),
        Exit::Passed
    );

    for (day, verb) in [("2030-07-01", "expires"), ("2030-08-01", "has expired")] {
        let sides = [&baseline, &taken(LIVE, day, "2030-07-31")];
        let failed = outcome(sides, &[], Gate::All);
        assert_eq!(failed.exit(), Exit::Findings);
        let expected = format!(
            "expiry: the certificate of client-2: in `b`, it {verb} on 2030-07-31\n    client-2: `ip-2`\n"
        );
        assert!(failed.to_text().contains(&expected), "{}", failed.to_text());
        let json = serde_json::to_string(&failed).unwrap();
        assert_eq!(schema_errors(&json, "comparison"), Vec::<String>::new());
        for text in [json, failed.to_html()] {
            assert!(
                text.contains("ip-2") && text.contains("2030-07-31"),
                "{text}"
            );
        }

        let accepting = |key| outcome(sides, &[key], Gate::All).exit();
        assert_eq!(accepting("certificates.leaf=free"), Exit::Passed);
        assert_eq!(accepting("certificates.ca=free"), failed.exit());
    }
}

#[test]
fn only_the_newer_inventory_counts_and_a_renewal_is_no_drift() {
    let before = taken(LIVE, "2030-07-20", "2030-07-31");
    assert_eq!(
        exit(&before, &taken(LIVE, "2030-07-21", "2031-07-21")),
        Exit::Passed
    );
}

#[test]
fn a_local_cluster_neither_fails_a_comparison_nor_hides_an_expiry() {
    for day in ["2030-07-01", "2030-07-21"] {
        let short_lived = taken(LOCAL, day, "2030-07-22");
        assert_eq!(
            exit(&short_lived, &taken(LIVE, "2030-07-20", "2031-07-31")),
            Exit::Passed
        );

        let long_lived = taken(LOCAL, day, "2031-07-22");
        let expiring = taken(LIVE, "2030-07-20", "2030-07-31");
        assert_eq!(exit(&long_lived, &expiring), Exit::Findings);
    }
}
