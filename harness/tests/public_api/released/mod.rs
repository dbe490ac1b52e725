// Written by ci/public_api.py. Do not edit.
mod of_agent;
mod of_nomad_harness;
mod of_rehearse_cluster;
mod of_rehearse_conformance;
mod of_rehearse_first_boot;
mod of_rehearse_hcl;
mod of_rehearse_live;
mod of_rehearse_nomad;
mod of_rehearse_plan;
mod of_rehearse_scenario;
mod of_rehearse_terraform;
mod since_1cf4235a;
mod since_58854b1b;
mod since_80a7fefd;
mod since_80f090ea;
mod since_c44f6623;
mod since_de9ecd8c;
