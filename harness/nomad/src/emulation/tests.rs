//! Tests with real logs.

use super::*;

/// QEMU 10.0.13 on kernel 6.18.
const GOOD: &str = "arch s390x big-endian\n\
    ok netlink_link messages 1 attributes 38\n\
    ok netlink_addr messages 1 attributes 5\n\
    ok netlink_route messages 3 attributes 12\n\
    ok fork_exec status 1792 took_us 17793\n\
    ok signal status 15\n\
    ok timer_signal set 0 slept -4 taken 1\n\
    ok epoll_timerfd set 0 events 1\n\
    measured starts 98\n\
    measured json 20000\n\
    measured multiplications 67892\n\
    probe ok\n";

/// QEMU 7.2.22 and 10.0.2 on kernel 6.18.
const GARBLED: &str = "arch s390x big-endian\n\
    FAIL netlink_link attribute len 1024 type 16768 with 4 bytes left, after 37 good attributes \
    (Go: parsenetlinkrouteattr: invalid argument)\n\
    ok netlink_addr messages 6 attributes 28\n\
    ok netlink_route messages 17 attributes 81\n\
    ok fork_exec status 1792 took_us 17793\n\
    ok signal status 15\n\
    ok timer_signal set 0 slept -4 taken 1\n\
    ok epoll_timerfd set 0 events 1\n\
    probe FAIL\n";

fn fault(log: &str, end: EmulationProbeEnd) -> EmulationFailure {
    judge(Arch::S390x, log, end)
        .expect_err("it does not work")
        .fault
}

#[test]
fn a_complete_log_of_the_right_architecture_is_a_success() {
    let working = judge(Arch::S390x, GOOD, EmulationProbeEnd::Exited(0)).expect("all is well");
    let native = EmulationSpeed {
        starts: 2127,
        json: 60_000,
        multiplications: 469_870,
    };
    let slower = working.rates.slowness_beside(&native);
    assert!((slower - 7.66).abs() < 0.01, "{slower}");
    let itself = native.slowness_beside(&native);
    assert!((itself - 1.0).abs() < 1e-9, "{itself}");
}

#[test]
fn each_sign_of_success_is_required() {
    assert_eq!(
        fault(GOOD, EmulationProbeEnd::Exited(1)),
        EmulationFailure::Unproved { code: 1 }
    );
    let unfinished = GOOD.replace("probe ok\n", "");
    assert_eq!(
        fault(&unfinished, EmulationProbeEnd::Exited(0)),
        EmulationFailure::Unproved { code: 0 }
    );
    let unmeasured = GOOD.replace("measured json 20000\n", "");
    assert_eq!(
        fault(&unmeasured, EmulationProbeEnd::Exited(0)),
        EmulationFailure::Unproved { code: 0 }
    );
    let headless = GOOD.replace("arch s390x big-endian\n", "");
    assert_eq!(
        fault(&headless, EmulationProbeEnd::Exited(0)),
        EmulationFailure::Unproved { code: 0 }
    );
    assert_eq!(
        fault("", EmulationProbeEnd::Exited(0)),
        EmulationFailure::Unproved { code: 0 }
    );
}

#[test]
fn damaged_netlink_replies_are_reported_with_their_line() {
    let failure =
        judge(Arch::S390x, GARBLED, EmulationProbeEnd::Exited(1)).expect_err("it does not work");
    assert_eq!(failure.fault, EmulationFailure::Netlink);
    let text = failure.to_string();
    assert!(text.contains("so that Go programs do not start"), "{text}");
    assert!(text.contains("type 16768 with 4 bytes left"), "{text}");
}

#[test]
fn a_missing_emulator_and_a_missing_f_flag_are_different_faults() {
    // Engine 20.10 exits with 1, Engine 28.5 with 255.
    for code in [1, 255] {
        let end = EmulationProbeEnd::Exited(code);
        assert_eq!(
            fault("exec /probe: exec format error\n", end),
            EmulationFailure::NotRegistered
        );
        assert_eq!(
            fault("exec /probe: no such file or directory\n", end),
            EmulationFailure::WithoutF
        );
    }
    let older = "standard_init_linux.go:228: exec user process caused: exec format error\n";
    assert_eq!(fault_in_log(older), Some(EmulationFailure::NotRegistered));
    assert_eq!(
        fault_in_log("open /etc/nomad.d: no such file or directory\n"),
        None
    );
}

#[test]
fn a_program_for_another_architecture_is_not_a_success() {
    let native = GOOD.replace("s390x big", "amd64 little");
    let seen = "amd64 little-endian".to_owned();
    assert_eq!(
        fault(&native, EmulationProbeEnd::Exited(0)),
        EmulationFailure::OtherArch { seen }
    );
    let half = GOOD.replace("s390x big", "s390x little");
    let seen = "s390x little-endian".to_owned();
    assert_eq!(
        fault(&half, EmulationProbeEnd::Exited(0)),
        EmulationFailure::OtherArch { seen }
    );
}

#[test]
fn a_crash_and_a_hang_are_reported() {
    // QEMU 5.2 fails immediately with SIGSEGV. An unknown instruction causes SIGILL.
    assert_eq!(
        fault("", EmulationProbeEnd::Exited(139)),
        EmulationFailure::Crash { signal: 11 }
    );
    assert_eq!(
        fault("arch s390x big-endian\n", EmulationProbeEnd::Exited(132)),
        EmulationFailure::Crash { signal: 4 }
    );
    let after = Duration::from_secs(20);
    let failure = judge(
        Arch::S390x,
        "arch s390x big-endian\n",
        EmulationProbeEnd::StillRunning(after),
    );
    let failure = failure.expect_err("it hangs");
    assert_eq!(failure.fault, EmulationFailure::Hang { after });
    assert_eq!(failure.last_seen.as_deref(), Some("arch s390x big-endian"));
}

#[test]
fn a_failed_check_is_reported_instead_of_the_crash_after_it() {
    assert_eq!(
        fault(GARBLED, EmulationProbeEnd::Exited(139)),
        EmulationFailure::Netlink
    );
    let after = Duration::from_secs(20);
    assert_eq!(
        fault(GARBLED, EmulationProbeEnd::StillRunning(after)),
        EmulationFailure::Netlink
    );
}

#[test]
fn each_failed_check_is_reported_as_its_own_fault() {
    for (line, expected) in [
        (
            "FAIL fork_exec status 25344 took_us 989",
            EmulationFailure::Processes,
        ),
        ("FAIL signal status 0", EmulationFailure::Signals),
        (
            "FAIL timer_signal set 0 slept 0 taken 0",
            EmulationFailure::Timers,
        ),
        (
            "FAIL epoll_timerfd set 0 events 0",
            EmulationFailure::Timers,
        ),
        (
            "FAIL netlink_addr socket call answered -97",
            EmulationFailure::Netlink,
        ),
    ] {
        let log = format!("arch s390x big-endian\n{line}\nprobe FAIL\n");
        assert_eq!(
            fault(&log, EmulationProbeEnd::Exited(1)),
            expected,
            "{line}"
        );
    }
}
