//! Finds the place of an error in a job, based on the text of Nomad's message.

use rehearse_jobspec::jobspec::{JobFileBlock, Refusal};

/// Beginnings of messages, and what they are about: the path of blocks, ending with an attribute or block.
const MESSAGE_SUBJECTS: &[(&str, &[&str])] = &[
    ("Auto Promote", &["update", "auto_promote"]),
    ("Canary count", &["update", "canary"]),
    ("Delay cannot", &["reschedule", "delay"]),
    ("Healthy deadline", &["update", "healthy_deadline"]),
    ("Interval can not", &["restart", "interval"]),
    ("Interval cannot", &["reschedule", "interval"]),
    ("Invalid HealthCheck", &["migrate", "health_check"]),
    ("Invalid delay function", &["reschedule", "delay_function"]),
    ("Invalid health check", &["update", "health_check"]),
    ("Job ID", &["id"]),
    ("Job Name", &["name"]),
    ("Job datacenter", &["datacenters"]),
    ("Job type \"batch\" does not allow migrate", &["migrate"]),
    ("Job type \"batch\" does not allow update", &["update"]),
    ("Job type \"sysbatch\" does not allow migrate", &["migrate"]),
    ("Job type \"sysbatch\" does not allow update", &["update"]),
    ("Job type \"system\" does not allow migrate", &["migrate"]),
    ("KillTimeout", &["kill_timeout"]),
    ("KillTimout", &["kill_timeout"]),
    ("Max Delay", &["reschedule", "max_delay"]),
    ("Max parallel", &["update", "max_parallel"]),
    ("MaxParallel", &["migrate", "max_parallel"]),
    ("MinHealthyTime", &["migrate", "min_healthy_time"]),
    ("Minimum healthy time", &["update", "min_healthy_time"]),
    ("Nomad can only make", &["reschedule", "attempts"]),
    ("Nomad can't restart", &["restart", "attempts"]),
    ("Parameterized job", &["parameterized"]),
    ("Periodic", &["periodic"]),
    ("Progress deadline", &["update", "progress_deadline"]),
    ("Restart policy", &["restart", "attempts"]),
    ("Set the interval", &["reschedule", "interval"]),
    ("ShutdownDelay", &["shutdown_delay"]),
    ("Stagger", &["update", "stagger"]),
    ("System jobs may not have a spread", &["spread"]),
    ("System jobs may not have an affinity", &["affinity"]),
    ("System jobs should not have a reschedule", &["reschedule"]),
    ("Task group count", &["count"]),
    ("Task group network", &["network"]),
    ("Unknown payload", &["parameterized", "payload"]),
    ("Unsupported restart mode", &["restart", "mode"]),
    ("job priority", &["priority"]),
    ("`lost_after`", &["disconnect", "lost_after"]),
    ("max_client_disconnect", &["max_client_disconnect"]),
    ("maximum count", &["scaling", "max"]),
    ("minimum CPU", &["resources", "cpu"]),
    ("minimum MemoryMB", &["resources", "memory"]),
    ("minimum count", &["scaling", "min"]),
    ("minimum file size", &["logs", "max_file_size"]),
    ("minimum number of files", &["logs", "max_files"]),
    (
        "stop_after_client_disconnect",
        &["stop_after_client_disconnect"],
    ),
    (
        "`stop_on_client_after`",
        &["disconnect", "stop_on_client_after"],
    ),
];

/// Beginnings of messages with the number of a block, the block's name, and the first number.
const NUMBERED_BLOCKS: &[(&str, &str, usize)] = &[
    ("Affinity ", "affinity", 1),
    ("Constraint ", "constraint", 1),
    ("Service[", "service", 0),
    ("Spread ", "spread", 1),
    ("Template ", "template", 1),
    ("service[", "service", 0),
];

/// Returns the errors of a rejected job, each with its place.
pub(super) fn errors_with_places(job: &JobFileBlock, refusal: &Refusal) -> Vec<(usize, String)> {
    let found = find_part(job, refusal.group, refusal.task);
    let errors = split_errors(&refusal.message).into_iter();
    errors
        .map(|message| (find_place(job, found, &message), message))
        .collect()
}

fn find_place(job: &JobFileBlock, found: &JobFileBlock, message: &str) -> usize {
    let inner = find_in_block(found, message);
    // A group inherits values that it does not set from its job.
    inner
        .or_else(|| find_in_block(job, message))
        .unwrap_or(found.at)
}

/// Returns the groups in Nomad's order. A task without a group gets its own, after the others.
pub(super) fn groups(job: &JobFileBlock) -> impl Iterator<Item = &JobFileBlock> {
    job.blocks("group").chain(job.blocks("task"))
}

/// Returns the group with this number, or the task in it. Without numbers, returns the job.
fn find_part(job: &JobFileBlock, group: Option<usize>, task: Option<usize>) -> &JobFileBlock {
    let Some(group) = group.and_then(|number| groups(job).nth(number)) else {
        return job;
    };
    let task = task.and_then(|task| group.blocks("task").nth(task));
    task.unwrap_or(group)
}

/// Splits a message with several errors. Each keeps the title of its list.
fn split_errors(text: &str) -> Vec<String> {
    let mut title = String::new();
    let mut found = Vec::new();
    for part in text.split("\n\t* ") {
        let words: Vec<_> = part.split_whitespace().collect();
        let is_head = matches!(words.as_slice(), [.., _, "error" | "errors", "occurred:"]);
        if is_head {
            // `Task group service validation failed: 2 errors occurred:`
            for word in &words[..words.len() - 3] {
                title.push_str(word);
                title.push(' ');
            }
        } else {
            found.push(format!("{title}{}", words.join(" ")));
        }
    }
    found
}

/// Returns the place in a block that an error is about.
fn find_in_block(block: &JobFileBlock, message: &str) -> Option<usize> {
    // `Task group service validation failed: Service[0] ...`
    let own = message
        .rsplit("Task group service validation failed: ")
        .next()?;
    for (starts, name, first) in NUMBERED_BLOCKS {
        let Some(rest) = own.strip_prefix(starts) else {
            continue;
        };
        let digits: String = rest.chars().take_while(char::is_ascii_digit).collect();
        let number: usize = digits.parse().ok()?;
        let mut blocks = block.blocks(name);
        return Some(blocks.nth(number.checked_sub(*first)?)?.at);
    }
    let (_, path) = MESSAGE_SUBJECTS
        .iter()
        .find(|(starts, _)| own.starts_with(starts))?;
    let (last, blocks) = path.split_last()?;
    let mut block = block;
    for name in blocks {
        block = block.block(name)?;
    }
    if block.has(last) {
        return Some(block.place(last));
    }
    Some(block.block(last)?.at)
}
