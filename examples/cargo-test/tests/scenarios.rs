nomad_harness::scenario_tests!("scenarios");
