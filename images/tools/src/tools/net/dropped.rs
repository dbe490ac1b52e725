//! Counts how many packets the kernel has dropped in this network because of their source or
//! destination. Packets that a cut routes to the loopback interface are not counted by the kernel, so
//! this is less than the total.

use std::fs;

use super::NetError;

/// The kernel's tables of counters, and the counters in them that increase because of cuts.
const TABLES: [(&str, &[&str]); 2] = [
    ("/proc/net/netstat", &["IPReversePathFilter"]),
    ("/proc/net/snmp", &["OutNoRoutes"]),
];

/// Prints the sum.
pub(super) fn dropped() -> Result<String, NetError> {
    let mut sum = 0;
    for (path, names) in TABLES {
        let text = fs::read_to_string(path).map_err(|error| NetError::Counters(path, error))?;
        sum += names.iter().map(|name| counter(&text, name)).sum::<u64>();
    }
    Ok(format!("{sum}\n"))
}

/// A table has pairs of lines: the names, and the numbers in the same order. If the kernel does not
/// have a counter, it is 0.
pub(super) fn counter(table: &str, name: &str) -> u64 {
    let lines: Vec<&str> = table.lines().collect();
    let found = lines.chunks(2).find_map(|pair| {
        let [names, numbers] = pair else { return None };
        let place = names.split_whitespace().position(|column| column == name)?;
        numbers.split_whitespace().nth(place)?.parse().ok()
    });
    found.unwrap_or(0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_counter_is_found_by_its_name() {
        let table = "TcpExt: SyncookiesSent IPReversePathFilter\nTcpExt: 4 17\n\
                     IpExt: InNoRoutes InTruncatedPkts\nIpExt: 3 0\n";
        assert_eq!(counter(table, "IPReversePathFilter"), 17);
        assert_eq!(counter(table, "InNoRoutes"), 3);
        assert_eq!(counter(table, "OutNoRoutes"), 0);
    }

    #[test]
    fn the_counters_of_this_kernel_can_be_read() {
        let text = dropped().unwrap();
        text.trim().parse::<u64>().unwrap();
    }
}
