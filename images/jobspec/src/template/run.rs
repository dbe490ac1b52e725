//! Executes a template.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};

use super::survey::Survey;
use super::syntax::{Command, Kind, Node, Operand, Pipe};
use super::value::Value;
use super::{Answers, Question, functions};

/// The maximum number of steps in a template. This stops templates that call themselves.
const MAX_STEPS: usize = 100_000;
/// The maximum depth of templates that include each other.
const MAX_DEPTH: usize = 30;

/// The data for a template.
pub(super) struct TemplateContext<'a> {
    /// The task's environment.
    pub(super) env: &'a dyn Fn(&str) -> Option<String>,
    /// The servers' answers.
    pub(super) answers: &'a Answers,
    /// Requests that have no answer yet.
    pub(super) unanswered: RefCell<BTreeSet<Question>>,
    /// Set if the template is only searched for calls. Then all branches are executed, and errors are ignored.
    pub(super) survey: Option<Survey>,
}

impl TemplateContext<'_> {
    /// Returns an answer; nil until there is one.
    pub(super) fn request(&self, question: Question) -> Value {
        match self.answers.get(&question) {
            Some(Some(answer)) => question.parse_answer(answer.clone()),
            Some(None) | None => {
                self.unanswered.borrow_mut().insert(question);
                Value::Nil
            }
        }
    }

    /// Returns whether something exists, and requests it if that is unknown.
    pub(super) fn exists(&self, question: Question) -> bool {
        let answer = self.answers.get(&question);
        if answer.is_none() {
            self.unanswered.borrow_mut().insert(question);
        }
        answer.is_some_and(Option::is_some)
    }
}

/// Why the rest of a block is skipped.
enum Stop {
    Break,
    Continue,
    Failed(String),
}

impl From<String> for Stop {
    fn from(why: String) -> Self {
        Self::Failed(why)
    }
}

/// A template that is being rendered.
pub(super) struct Renderer<'a> {
    pub(super) context: &'a TemplateContext<'a>,
    out: String,
    variables: Vec<(String, Value)>,
    named: BTreeMap<String, Vec<Node>>,
    steps: usize,
    depth: usize,
}

/// Renders a template.
pub(super) fn execute(nodes: &[Node], context: &TemplateContext<'_>) -> Result<String, String> {
    let mut renderer = Renderer {
        context,
        out: String::new(),
        variables: vec![("$".to_owned(), Value::Nil)],
        named: BTreeMap::new(),
        steps: 0,
        depth: 0,
    };
    renderer.collect_definitions(nodes);
    match renderer.render_all(nodes, &Value::Nil) {
        Ok(()) => Ok(renderer.out),
        Err(Stop::Failed(why)) => Err(why),
        Err(Stop::Break | Stop::Continue) => Err("template: break outside of range".to_owned()),
    }
}

impl Renderer<'_> {
    /// Collects named templates first, because they may be used before their definition.
    fn collect_definitions(&mut self, nodes: &[Node]) {
        for node in nodes {
            match node {
                Node::Define(name, inner) => {
                    self.collect_definitions(inner);
                    self.named.insert(name.clone(), inner.clone());
                }
                Node::If(_, then, other)
                | Node::With(_, then, other)
                | Node::Range(_, then, other) => {
                    self.collect_definitions(then);
                    self.collect_definitions(other);
                }
                _ => {}
            }
        }
    }

    fn render_all(&mut self, nodes: &[Node], dot: &Value) -> Result<(), Stop> {
        for node in nodes {
            self.steps += 1;
            if self.steps > MAX_STEPS {
                return Err(Stop::Failed("template: it writes too much".to_owned()));
            }
            match self.render_node(node, dot) {
                // Placeholder values may cause errors, which do not matter here.
                Err(_) if self.context.survey.is_some() => {}
                other => other?,
            }
        }
        Ok(())
    }

    fn render_node(&mut self, node: &Node, dot: &Value) -> Result<(), Stop> {
        match node {
            Node::Text(text) => self.out.push_str(text),
            Node::Print(pipe) => {
                let value = self.eval_pipe(pipe, dot)?;
                if pipe.names.is_empty() {
                    self.out.push_str(&value.text());
                }
            }
            Node::If(pipe, inner, other) => {
                self.scoped(|renderer| {
                    let value = renderer.eval_pipe(pipe, dot)?;
                    renderer.render_branch(
                        value.is_true(),
                        (inner.as_slice(), dot),
                        (other.as_slice(), dot),
                    )
                })?;
            }
            Node::With(pipe, inner, other) => {
                self.scoped(|renderer| {
                    let value = renderer.eval_pipe(pipe, dot)?;
                    renderer.render_branch(
                        value.is_true(),
                        (inner.as_slice(), &value),
                        (other.as_slice(), dot),
                    )
                })?;
            }
            Node::Range(pipe, inner, other) => {
                self.scoped(|renderer| renderer.render_range(pipe, inner, other, dot))?;
            }
            Node::Template(name, data) => {
                let data = match data {
                    Some(pipe) => self.eval_pipe(pipe, dot)?,
                    None => Value::Nil,
                };
                let text = self.render_template(name, &data)?;
                self.out.push_str(&text);
            }
            Node::Define(..) => {}
            Node::Break => return Err(Stop::Break),
            Node::Continue => return Err(Stop::Continue),
        }
        Ok(())
    }

    /// Runs a block. Its variables are removed at the end.
    fn scoped(&mut self, block: impl FnOnce(&mut Self) -> Result<(), Stop>) -> Result<(), Stop> {
        let known = self.variables.len();
        let done = block(self);
        self.variables.truncate(known);
        done
    }

    fn render_branch(
        &mut self,
        truth: bool,
        then: (&[Node], &Value),
        other: (&[Node], &Value),
    ) -> Result<(), Stop> {
        if self.context.survey.is_some() {
            self.render_all(then.0, then.1)?;
            return self.render_all(other.0, other.1);
        }
        let (nodes, dot) = if truth { then } else { other };
        self.render_all(nodes, dot)
    }

    fn render_range(
        &mut self,
        pipe: &Pipe,
        inner: &[Node],
        other: &[Node],
        dot: &Value,
    ) -> Result<(), Stop> {
        let elements = self.eval_commands(pipe, dot)?.elements()?;
        if elements.is_empty() || self.context.survey.is_some() {
            self.render_all(other, dot)?;
        }
        for (key, element) in elements {
            let known = self.variables.len();
            let values = match pipe.names.len() {
                2 => vec![key, element.clone()],
                _ => vec![element.clone()],
            };
            self.variables
                .extend(pipe.names.iter().cloned().zip(values));
            let done = self.render_all(inner, &element);
            self.variables.truncate(known);
            match done {
                Err(Stop::Break) => break,
                Err(Stop::Continue) => {}
                other => other?,
            }
        }
        Ok(())
    }

    /// Renders a named template.
    pub(super) fn render_template(&mut self, name: &str, data: &Value) -> Result<String, String> {
        let missing = || format!("template: {name:?} is not defined");
        let nodes = self.named.get(name).cloned().ok_or_else(missing)?;
        if self.depth > MAX_DEPTH {
            return Err("template: exceeded maximum template depth".to_owned());
        }
        let before = std::mem::take(&mut self.out);
        let outer = std::mem::replace(&mut self.variables, vec![("$".to_owned(), data.clone())]);
        self.depth += 1;
        let done = self.render_all(&nodes, data);
        self.depth -= 1;
        self.variables = outer;
        let written = std::mem::replace(&mut self.out, before);
        match done {
            Err(Stop::Failed(why)) => Err(why),
            _ => Ok(written),
        }
    }

    fn eval_pipe(&mut self, pipe: &Pipe, dot: &Value) -> Result<Value, String> {
        let value = self.eval_commands(pipe, dot)?;
        if let Some(name) = pipe.names.first() {
            let mut known = self.variables.iter_mut().rev();
            match known.find(|variable| pipe.is_assignment && variable.0 == *name) {
                Some(variable) => variable.1 = value.clone(),
                None => self.variables.push((name.clone(), value.clone())),
            }
        }
        Ok(value)
    }

    fn eval_commands(&mut self, pipe: &Pipe, dot: &Value) -> Result<Value, String> {
        let mut value = None;
        for command in &pipe.commands {
            value = Some(self.eval_command(command, dot, value)?);
        }
        Ok(value.unwrap_or(Value::Nil))
    }

    /// Calls a function with its arguments. `last` is the value from the pipe.
    fn eval_command(
        &mut self,
        command: &Command,
        dot: &Value,
        last: Option<Value>,
    ) -> Result<Value, String> {
        let (first, rest) = command
            .operands
            .split_first()
            .ok_or("template: missing value")?;
        let Kind::Function(name) = &first.kind else {
            return match rest.first() {
                None => self.eval_operand(first, dot),
                Some(_) => Err("template: can't give argument to non-function".to_owned()),
            };
        };
        let mut arguments = Vec::new();
        for operand in rest {
            arguments.push(self.eval_operand(operand, dot)?);
        }
        arguments.extend(last);
        let value = functions::call(self, name, arguments, command)?;
        read_fields(value, &first.fields)
    }

    fn eval_operand(&mut self, operand: &Operand, dot: &Value) -> Result<Value, String> {
        let value = match &operand.kind {
            Kind::Nil => Value::Nil,
            Kind::Bool(truth) => Value::Bool(*truth),
            Kind::Int(number) => Value::Int(*number),
            Kind::Float(number) => Value::Float(*number),
            Kind::Text(text) => Value::Text(text.clone()),
            Kind::Dot => dot.clone(),
            Kind::Variable(name) => {
                let mut known = self.variables.iter().rev();
                let found = known.find(|variable| variable.0 == *name);
                found
                    .ok_or_else(|| format!("template: undefined variable {name:?}"))?
                    .1
                    .clone()
            }
            Kind::Pipe(pipe) => self.eval_pipe(pipe, dot)?,
            Kind::Function(name) => {
                let alone = Command {
                    operands: vec![operand.clone()],
                    span: operand.span.clone(),
                };
                functions::call(self, name, Vec::new(), &alone)?
            }
        };
        read_fields(value, &operand.fields)
    }
}

fn read_fields(value: Value, names: &[String]) -> Result<Value, String> {
    names
        .iter()
        .try_fold(value, |value, name| value.field(name))
}

/// Returns the functions that a template calls in any branch.
pub(super) fn called_functions(nodes: &[Node]) -> BTreeSet<&str> {
    let mut found = BTreeSet::new();
    nodes
        .iter()
        .for_each(|node| add_functions_of_node(node, &mut found));
    found
}

fn add_functions_of_node<'n>(node: &'n Node, found: &mut BTreeSet<&'n str>) {
    match node {
        Node::Print(pipe) => add_functions_of_pipe(pipe, found),
        Node::Template(_, data) => data
            .iter()
            .for_each(|pipe| add_functions_of_pipe(pipe, found)),
        Node::If(pipe, then, other)
        | Node::With(pipe, then, other)
        | Node::Range(pipe, then, other) => {
            add_functions_of_pipe(pipe, found);
            then.iter()
                .chain(other)
                .for_each(|node| add_functions_of_node(node, found));
        }
        Node::Define(_, inner) => inner
            .iter()
            .for_each(|node| add_functions_of_node(node, found)),
        Node::Text(_) | Node::Break | Node::Continue => {}
    }
}

fn add_functions_of_pipe<'n>(pipe: &'n Pipe, found: &mut BTreeSet<&'n str>) {
    for operand in pipe.commands.iter().flat_map(|command| &command.operands) {
        match &operand.kind {
            Kind::Function(name) => drop(found.insert(name)),
            Kind::Pipe(inner) => add_functions_of_pipe(inner, found),
            _ => {}
        }
    }
}
