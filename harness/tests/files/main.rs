//! Tests without a cluster: of what the command does with users' files, and of this repository's own files.

mod command_line;
mod exposure;
mod growth;
mod hints;
mod hostile_text;
mod job_sources;
mod jobs;
mod lint;
mod logins;
mod mutations;
#[path = "../needs/mod.rs"]
mod needs;
mod presets;
mod read_by_nomad;
mod render;
#[path = "../rewrite/mod.rs"]
mod rewrite;
mod rewritten;
mod scripts;
mod secrets;
mod since;
mod stored;
mod terraform_oracle;
mod user_terraform;

fn main() {
    needs::run([
        command_line::tests(),
        exposure::tests(),
        growth::tests(),
        hints::tests(),
        presets::tests(),
        hostile_text::tests(),
        job_sources::tests(),
        jobs::tests(),
        lint::tests(),
        logins::tests(),
        mutations::tests(),
        read_by_nomad::tests(),
        render::tests(),
        rewritten::tests(),
        terraform_oracle::tests(),
        scripts::tests(),
        secrets::tests(),
        since::tests(),
        stored::tests(),
        user_terraform::tests(),
    ])
}
