//! Parses the steps of a scenario, and checks that earlier steps provide what later ones need.

use hcl_edit::Span as _;
use hcl_edit::structure::{Block, Body};
use rehearse_nomad::client::DEFAULT_NAMESPACE;
use rehearse_nomad::lists::quoted;
use rehearse_nomad::spec::Role;
use rehearse_nomad::spelling::suggest;

use crate::fault::Fault;
use crate::grammar::{ArgumentSyntax, ArgumentType, Keyword, KeywordArguments};
use crate::pick::{self, AgentSelector, has_role};
use crate::probe::PROBES;
use crate::probe::bound::{BOUND_ARGUMENTS, CountBound};
use crate::scenario::ScenarioProblem;
use crate::scenario::reader::{Reader, Span, Started};
use crate::step::{
    ArgumentDependency, BlockLabel, BlockLabelKind, FORMS, ParsedStepBlock, Step, StepSyntax,
    measure_in,
};
use crate::workload::{WORKLOADS, load};

/// How many servers a local cluster can get, including those that were removed.
const SERVERS_MAX: usize = 9;

/// Returns what the label of a step names, if it has one.
fn label_meaning(form: &StepSyntax) -> Option<&'static str> {
    match form.label {
        BlockLabelKind::None => None,
        BlockLabelKind::Probe => Some("the probe"),
        BlockLabelKind::Fault => Some("the fault"),
        BlockLabelKind::Workload => Some("the workload"),
        BlockLabelKind::Measure => Some("the number's name"),
        BlockLabelKind::Region => Some("the region"),
    }
}

/// Like [`suggest`]. The word may also be the label of a step.
fn suggest_step(word: &str) -> String {
    let step = if Fault::named(word).is_some() {
        format!("inject \"{word}\"")
    } else if PROBES.iter().any(|probe| probe.name == word) {
        format!("expect \"{word}\"")
    } else if WORKLOADS.iter().any(|workload| workload.name == word) {
        format!("start \"{word}\"")
    } else if ["sleep", "wait"].contains(&word) {
        "hold".to_owned()
    } else {
        return suggest(word, FORMS.iter().map(|form| form.name));
    };
    format!(" (did you mean `{step}`?)")
}

impl Reader<'_> {
    /// Parses the steps of a body. It skips blocks whose names are in `others`.
    pub(super) fn parse_steps(&mut self, body: &Body, others: &[&str]) -> Vec<Step> {
        let blocks = body.blocks();
        let blocks = blocks.filter(|block| !others.contains(&block.ident.as_str()));
        blocks.filter_map(|block| self.parse_step(block)).collect()
    }

    fn parse_step(&mut self, block: &Block) -> Option<Step> {
        let name = block.ident.as_str();
        let Some(form) = FORMS.iter().find(|form| form.name == name) else {
            let hint = suggest_step(name);
            return self.refuse(block.ident.span(), format!("unknown step `{name}`{hint}"));
        };
        if std::mem::replace(&mut self.has_steps, true) && name == "cluster" {
            self.add_problem(block.ident.span(), "`cluster` must be the first step");
        }
        self.saved.1 = ["call", "exec"].contains(&name);
        let mut statement = ParsedStepBlock::default();
        if let Some(what) = label_meaning(form) {
            let (text, place) = self.parse_label(block, what)?;
            (statement.object, statement.args) = self.parse_object(form, block, &text, place)?;
        } else {
            self.refuse_label(block);
            statement.args = self.parse_arguments(block, &Vec::from_iter(form.args), None);
        }
        self.check_choice(form, block);
        self.check_settings(block, &statement.args);
        if form.steps {
            let around = self.region.clone();
            if let Some(BlockLabel::Region(region)) = &statement.object {
                if around.is_some() {
                    self.add_problem(
                        block.ident.span(),
                        "`region` cannot be inside another `region`",
                    );
                }
                self.region = Some(region.clone());
            }
            statement.steps = self.parse_inner_steps(form, block);
            self.region = around;
        } else {
            self.refuse_blocks(block);
        }
        self.check_step_order(form, block, &statement);
        // The step is only created if there is no problem, because values may be missing otherwise.
        self.problems.is_empty().then(|| (form.build)(statement))
    }

    /// Parses a label and all arguments of the block; `None` if the label is unknown.
    fn parse_object(
        &mut self,
        form: &StepSyntax,
        block: &Block,
        text: &str,
        place: Span,
    ) -> Option<(Option<BlockLabel>, KeywordArguments)> {
        let mut known = Vec::from_iter(form.args);
        match form.label {
            BlockLabelKind::Probe => {
                let word = self.find_word("probe", PROBES, text, place)?;
                known.extend(word.args);
                let args = self.parse_probe_arguments(block, known, text);
                if !self.problems.is_empty() {
                    return Some((None, args));
                }
                Some((Some(BlockLabel::Probe((word.build)(&args))), args))
            }
            BlockLabelKind::Workload => {
                let Some(word) = self.find_word("workload", WORKLOADS, text, place.clone()) else {
                    self.workload_unknown = true;
                    return None;
                };
                known.extend(word.args);
                let args = self.parse_arguments(block, &known, Some(text));
                self.running.push(Started {
                    place,
                    takes: (word.takes.iter())
                        .map(|number| measure_in(self.region.as_deref(), number.name))
                        .collect(),
                });
                let good = self.problems.is_empty();
                let object = good.then(|| BlockLabel::Workload((word.build)(&args)));
                Some((object, args))
            }
            BlockLabelKind::Fault => {
                let Some(fault) = Fault::named(text) else {
                    let hint = suggest(text, Fault::all().map(Fault::name));
                    return self.refuse(place, format!("unknown fault `{text}`{hint}"));
                };
                if !matches!(fault, Fault::Stop | Fault::Restart) {
                    known.retain(|arg| !["within", "keep_tasks"].contains(&arg.name));
                }
                let args = self.parse_arguments(block, &known, Some(text));
                Some((Some(BlockLabel::Fault(fault)), args))
            }
            BlockLabelKind::Measure => {
                self.check_measure(text, place);
                let args = self.parse_arguments(block, &known, Some(text));
                Some((Some(BlockLabel::Measure(text.to_owned())), args))
            }
            BlockLabelKind::Region => match self.check_region(text.to_owned()) {
                Ok(region) => {
                    let args = self.parse_arguments(block, &known, Some(text));
                    Some((Some(BlockLabel::Region(region)), args))
                }
                Err(message) => self.refuse(place, message),
            },
            BlockLabelKind::None => None,
        }
    }

    /// A probe that counts also takes bounds.
    fn parse_probe_arguments(
        &mut self,
        block: &Block,
        mut known: Vec<&'static ArgumentSyntax>,
        probe: &str,
    ) -> KeywordArguments {
        let count = known.iter().find_map(|arg| match arg.of {
            ArgumentType::ExactCount { from } => Some((arg.name, from)),
            _ => None,
        });
        if count.is_some() {
            known.extend(BOUND_ARGUMENTS);
        }

        let args = self.parse_arguments(block, &known, Some(probe));
        if let Some((exact, from)) = count
            && let Err(message) = CountBound::check(&args, exact, from)
        {
            self.add_problem(block.ident.span(), message);
        }
        args
    }

    pub(in crate::scenario) fn find_word<'t, T>(
        &mut self,
        what: &str,
        table: &'t [Keyword<T>],
        text: &str,
        place: Span,
    ) -> Option<&'t Keyword<T>> {
        let found = table.iter().find(|word| word.name == text);
        if found.is_none() {
            let hint = suggest(text, table.iter().map(|word| word.name));
            self.add_problem(place, format!("unknown {what} `{text}`{hint}"));
        }
        found
    }

    fn check_measure(&mut self, name: &str, place: Span) {
        if self.measures.contains(name) || self.workload_unknown {
            return;
        }
        let running = self.running.iter().flat_map(|running| running.takes.iter());
        if running.into_iter().any(|measure| measure == name) {
            let message = format!("`{name}` is measured at `stop`, which must be before this");
            self.add_problem(place, message);
            return;
        }
        let hint = suggest(name, self.measures.iter().map(String::as_str));
        self.add_problem(place, format!("no earlier step measures `{name}`{hint}"));
    }

    fn check_choice(&mut self, form: &StepSyntax, block: &Block) {
        let name = form.name;
        let message = match form.choice {
            ArgumentDependency::Free => return,
            ArgumentDependency::AtMostOne(names) => {
                let mut given = names.to_vec();
                given.retain(|name| block.body.has_attribute(name));
                if given.len() <= 1 {
                    return;
                }
                format!("`{name}` takes only one of {}", quoted(&given))
            }
            ArgumentDependency::AtLeastOne(names) => {
                if names.iter().any(|name| block.body.has_attribute(name)) {
                    return;
                }
                format!("`{name}` takes at least one of {}", quoted(names))
            }
        };
        self.add_problem(block.ident.span(), message);
    }

    fn parse_inner_steps(&mut self, form: &StepSyntax, block: &Block) -> Vec<Step> {
        let is_loop = form.name == "for_each";
        if is_loop {
            self.begin_loop();
        }
        let steps = self.parse_steps(&block.body, &[]);
        if is_loop {
            self.end_loop();
        }
        if block.body.blocks().next().is_none() {
            let message = format!("`{}` contains no steps", form.name);
            self.add_problem(block.ident.span(), message);
        }
        steps
    }

    /// Checks a step against the steps before it.
    fn check_step_order(&mut self, form: &StepSyntax, block: &Block, statement: &ParsedStepBlock) {
        let here = block.ident.span();
        let fault = (form.label == BlockLabelKind::Fault).then(|| statement.fault());
        match (form.name, fault) {
            ("inject", Some(fault)) => {
                self.injected.push(fault);
                if fault.is_of_network() {
                    self.add_network_fault(fault, here);
                }
                if self.silences_all(fault, statement) {
                    self.silenced_by = Some(fault);
                }
                self.check_fault_agents(fault, block, statement);
            }
            ("drain", _) => {
                self.injected.push(Fault::Drain);
                self.check_fault_agents(Fault::Drain, block, statement);
                if let Some(deadline) = block.body.get_attribute("deadline")
                    && statement.args.opt_flag("force") == Some(true)
                {
                    let message = "`deadline` has no effect with `force`";
                    self.add_problem(deadline.key.span(), message);
                }
            }
            ("cluster", _) => {
                self.servers = statement.args.opt_size("servers").unwrap_or(self.servers);
                self.clients = statement.args.opt_size("clients").unwrap_or(self.clients);
            }
            ("sample_job", _) => {
                if let Some(id) = statement.args.opt_text("job") {
                    let groups = crate::step::sample_job::GROUPS.map(str::to_owned);
                    for name in [format!("{id}@{DEFAULT_NAMESPACE}"), id] {
                        self.jobs.entry(name).or_default().groups = groups.clone().into();
                    }
                }
            }
            ("add_client", _) => self.clients = self.clients.saturating_add(1),
            ("add_server", _) => self.add_server(here),
            ("snapshot", _) => self.snapshot = true,
            ("restore", _) if !self.snapshot => {
                self.add_problem(here, "no earlier step takes a `snapshot`");
            }
            ("heal", Some(fault)) if !self.injected.contains(&fault) => {
                self.add_problem(here, format!("no earlier step injects `{fault}`"));
            }
            ("heal", Some(fault)) => {
                let of = pick::role(&statement.args, "of");
                self.heal_network_fault(fault, of);
                if self.silenced_by == Some(fault) && of != Some(Role::Client) {
                    self.silenced_by = None;
                }
            }
            ("stop", _) if self.running.is_empty() && !self.workload_unknown => {
                self.add_problem(here, "there is nothing to stop here: use `start` first");
            }
            ("stop", _) => {
                for started in std::mem::take(&mut self.running) {
                    self.measures.extend(started.takes);
                }
            }
            ("expect", _) => self.check_expect(block, statement),
            ("start", _) => {
                let request = load::request_of(&statement.args);
                if let Some(Err(message)) = request.map(|request| request.build("")) {
                    self.add_problem(here, message);
                }
            }
            ("call", _) => self.check_call(block, &statement.args),
            _ => {}
        }
    }

    fn add_server(&mut self, place: Span) {
        self.servers = self.servers.saturating_add(1);
        if self.servers == SERVERS_MAX + 1 {
            let message = format!(
                "this `add_server` cannot work: a cluster has addresses only up to `server-{SERVERS_MAX}`"
            );
            // Not a problem, because a run may skip this scenario.
            let warning = ScenarioProblem::at(self.file, self.text, place, message);
            self.warnings.push(warning);
        }
    }

    fn check_expect(&mut self, block: &Block, statement: &ParsedStepBlock) {
        // After a problem, the probe may lack a value.
        if let Some(fault) = self.silenced_by
            && self.problems.is_empty()
            && statement.probe().asks_servers()
        {
            let message = format!(
                "every server has the fault `{fault}` here, so none can be asked: use `on = majority`, or `heal` it before this; \
                 `client_tasks` and `log` need no server if you name their agents"
            );
            self.add_problem(block.ident.span(), message);
        }
        let measured = block.body.get_attribute("measured_as");
        let is_watching = statement.args.has("throughout") || statement.args.has("never");
        if let Some(attribute) = measured.filter(|_| is_watching) {
            let message = "`measured_as` does not work with `throughout` or `never`";
            self.add_problem(attribute.key.span(), message);
        }
    }

    /// Returns whether no server answers after a step that injects this fault.
    fn silences_all(&self, fault: Fault, statement: &ParsedStepBlock) -> bool {
        let silent = matches!(
            fault,
            Fault::Kill | Fault::Stop | Fault::Pause | Fault::Wipe
        );
        let pick = statement.args.opt_word("on").map(AgentSelector::of);
        silent
            && match pick {
                Some(AgentSelector::All(Role::Server) | AgentSelector::Everyone) => {
                    self.regions.len() < 2
                }
                Some(AgentSelector::Named(names)) => {
                    let servers = names.iter().filter(|name| has_role(name, Role::Server));
                    servers.count() >= self.servers && self.regions.len() < 2
                }
                _ => false,
            }
    }

    fn check_fault_agents(&mut self, fault: Fault, block: &Block, statement: &ParsedStepBlock) {
        let (Some(on), Some(pick)) = (
            block.body.get_attribute("on"),
            statement.args.opt_word("on").map(AgentSelector::of),
        ) else {
            return;
        };
        if let Some(message) = fault.misfit_of_choice(&pick) {
            self.add_problem(on.value.span(), message);
        }
    }

    fn check_call(&mut self, block: &Block, args: &KeywordArguments) {
        let span = |name: &str| block.body.get_attribute(name)?.value.span();
        if args
            .opt_text("path")
            .is_some_and(|path| !path.starts_with("/v1/"))
        {
            let message = "`path` must begin with `/v1/`";
            self.add_problem(span("path"), message);
        }
        for (name, path) in args.opt_texts("save").unwrap_or_default() {
            if let Err(message) = crate::step::check_path(&path) {
                self.add_problem(span("save"), message);
            }
            self.saved.0.insert(name);
        }
        if args.opt_flag("refused") == Some(true) {
            for other in ["status", "contains", "check", "save"]
                .into_iter()
                .filter(|n| args.has(n))
            {
                let message =
                    format!("a rejected request has no response, so `{other}` has no effect");
                self.add_problem(span(other), message);
            }
        }
        if args
            .opt_count("status")
            .is_some_and(|s| !(100..=599).contains(&s))
        {
            let message = "an HTTP status must be between 100 and 599";
            self.add_problem(span("status"), message);
        }
    }
}
