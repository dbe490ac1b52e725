// Written by ci/public_api.py. Do not edit.
mod of_nomad_harness {
    use crate::any;
    use ::nomad_harness::prelude::Source as _;
    fn Job_client_files(
        a0: nomad_harness::Job,
        a1: impl Into<String>,
        a2: impl Into<std::path::PathBuf>,
    ) {
        let _: nomad_harness::Job = nomad_harness::Job::client_files(a0, a1, a2);
    }
    fn Terraform_image(a0: nomad_harness::Terraform, a1: impl Into<String>, a2: impl Into<String>) {
        let _: nomad_harness::Terraform = nomad_harness::Terraform::image(a0, a1, a2);
    }
}
mod of_rehearse_cluster {
    use crate::any;
    fn ClusterBuilder_closed_network(a0: rehearse_cluster::ClusterBuilder, a1: &[&str]) {
        let _: rehearse_cluster::ClusterBuilder =
            rehearse_cluster::ClusterBuilder::closed_network(a0, a1);
    }
    fn ClusterBuilder_open_network(a0: rehearse_cluster::ClusterBuilder) {
        let _: rehearse_cluster::ClusterBuilder =
            rehearse_cluster::ClusterBuilder::open_network(a0);
    }
}
mod of_rehearse_scenario {
    use crate::any;
    fn step_StepOptions(it: &rehearse_scenario::step::StepOptions) {
        match it {
            rehearse_scenario::step::StepOptions {
                within: a0,
                paced: a1,
                keep_tasks: a2,
                refused: a3,
                ..
            } => {
                let _: &Option<std::time::Duration> = a0;
                let _: &bool = a1;
                let _: &bool = a2;
                let _: &bool = a3;
            }
        }
    }
}
