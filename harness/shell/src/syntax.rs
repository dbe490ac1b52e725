//! The grammar of Bash (POSIX, "Shell Command Language", and bash(1)). `tokens.rs` has the tokens.
//!
//! A shell's own parser does not fit: scripts here contain `<expression>` for what Terraform does not know yet, the
//! commands before a mistake are still needed, and no input may take long or exhaust the stack. So this one never goes
//! back, and limits the depth. It accepts some texts that Bash refuses, such as an empty branch.

use std::ops::Range;

use super::tokens::Word;

const DEPTH_MAX: usize = 40;
const CLOSING_WORDS: [&str; 8] = ["then", "elif", "else", "fi", "do", "done", "esac", "}"];

#[derive(Default)]
pub(super) struct List {
    pub chains: Vec<Vec<Link>>,
    /// Its bytes in the script.
    pub span: Range<usize>,
}

/// A pipeline in a chain such as `a && b || c`.
pub(super) struct Link {
    pub follows_or: bool,
    pub is_negated: bool,
    pub stages: Vec<Stage>,
    pub span: Range<usize>,
}

pub(super) struct Stage {
    pub node: SyntaxNode,
    pub redirects: Vec<Redirect>,
}

/// A simple or compound command in the syntax tree of a shell script.
pub(super) enum SyntaxNode {
    Simple(Vec<Word>),
    Group(List),
    Subshell(List),
    /// Conditions with their bodies. That of `else` is empty.
    If(Vec<(List, List)>),
    Case {
        value: Word,
        arms: Vec<(Vec<Word>, List)>,
        falls_through: bool,
    },
    For {
        variable: Word,
        values: Vec<Word>,
        body: List,
    },
    While {
        condition: List,
        body: List,
    },
    Function(String, Box<Stage>),
}

pub(super) enum Redirect {
    /// Of the standard output.
    Output {
        path: Word,
        appends: bool,
    },
    /// An index into [`Parser::documents`].
    Document(usize),
    Other(Word),
}

/// A here-document.
#[derive(Default)]
pub(super) struct Document {
    pub marker: String,
    /// The last byte of its marker.
    pub opened_at: usize,
    pub strips_tabs: bool,
    pub expands: bool,
    pub content: String,
    /// The bytes of its lines, with the last one.
    pub span: Range<usize>,
}

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Mistake {
    #[error("`{0}` is missing")]
    Missing(String),
    #[error("`{0}` is unexpected")]
    Unexpected(String),
    #[error("it has more than {DEPTH_MAX} levels")]
    TooDeep,
}

#[derive(Default)]
pub(super) struct Parser<'a> {
    pub text: &'a str,
    pub at: usize,
    depth: usize,
    pub documents: Vec<Document>,
    /// The number of documents with content. The others begin in the next line.
    pub documents_read: usize,
    pub comments: Vec<Range<usize>>,
    /// The first mistake, with its byte. Nothing after it is read.
    pub mistake: Option<(usize, Mistake)>,
}

impl<'a> Parser<'a> {
    pub fn new(text: &'a str) -> Self {
        Self {
            text,
            ..Self::default()
        }
    }

    pub fn script(&mut self) -> List {
        let list = self.list();
        if !self.rest().is_empty() {
            self.fail_here();
        }
        list
    }

    pub fn fail(&mut self, at: usize, mistake: Mistake) {
        self.mistake.get_or_insert((at, mistake));
        self.at = self.text.len();
    }

    pub fn fail_here(&mut self) {
        let word = self.rest().split_whitespace().next().unwrap_or("the end");
        self.fail(self.at, Mistake::Unexpected(word.chars().take(4).collect()));
    }

    /// Every recursion goes through this.
    pub fn deeper<T>(&mut self, read: impl FnOnce(&mut Self) -> T) -> T {
        if self.depth >= DEPTH_MAX {
            self.fail(self.at, Mistake::TooDeep);
        }
        self.depth += 1;
        let result = read(self);
        self.depth -= 1;
        result
    }

    pub fn expect(&mut self, end: &str, opened_at: usize) {
        if !self.take(end) {
            self.fail(opened_at, Mistake::Missing(end.to_owned()));
        }
    }

    pub fn list_until(&mut self, end: &str) -> List {
        let list = self.list();
        self.expect(end, list.span.start);
        list
    }

    fn list(&mut self) -> List {
        let start = self.at;
        let mut chains = Vec::new();
        self.skip_lines();
        while !self.is_at_end_of_list() {
            chains.push(self.chain());
            if !self.is_at_end_of_list() {
                self.take_any(&[";", "&"]);
            }
            self.skip_lines();
        }
        List {
            chains,
            span: start..self.at,
        }
    }

    fn is_at_end_of_list(&self) -> bool {
        self.rest().is_empty()
            || [")", ";;", ";&"]
                .iter()
                .any(|end| self.rest().starts_with(end))
            || CLOSING_WORDS.iter().any(|word| self.is_at_keyword(word))
    }

    fn chain(&mut self) -> Vec<Link> {
        let mut links = vec![self.pipeline(false)];
        while let Some(operator) = self.take_any(&["&&", "||"]) {
            self.skip_lines();
            links.push(self.pipeline(operator == "||"));
        }
        links
    }

    fn pipeline(&mut self, follows_or: bool) -> Link {
        let start = self.at;
        self.keyword("time");
        let is_negated = self.keyword("!");
        let mut stages = vec![self.deeper(Self::stage)];
        while !self.rest().starts_with("||") && self.take_any(&["|&", "|"]).is_some() {
            self.skip_lines();
            stages.push(self.deeper(Self::stage));
        }
        Link {
            follows_or,
            is_negated,
            stages,
            span: start..self.at,
        }
    }

    fn stage(&mut self) -> Stage {
        let mut redirects = Vec::new();
        let node = self
            .compound()
            .unwrap_or_else(|| self.simple(&mut redirects));
        while let Some(redirect) = self.redirect() {
            redirects.push(redirect);
        }
        Stage { node, redirects }
    }

    fn compound(&mut self) -> Option<SyntaxNode> {
        Some(if self.keyword("{") {
            SyntaxNode::Group(self.list_until("}"))
        } else if self.rest().starts_with("((") {
            SyntaxNode::Simple(vec![self.arithmetic()])
        } else if self.take("(") {
            SyntaxNode::Subshell(self.list_until(")"))
        } else if self.is_at_keyword("[[") {
            SyntaxNode::Simple(self.test_words())
        } else if self.keyword("if") {
            self.branches()
        } else if self.keyword("case") {
            self.case()
        } else if self.keyword("for") || self.keyword("select") {
            self.for_loop()
        } else if self.keyword("while") || self.keyword("until") {
            SyntaxNode::While {
                condition: self.list_until("do"),
                body: self.list_until("done"),
            }
        } else if self.keyword("function") {
            let name = self.word().unwrap_or_default();
            self.function(&name)
        } else {
            return None;
        })
    }

    fn simple(&mut self, redirects: &mut Vec<Redirect>) -> SyntaxNode {
        let mut words = Vec::new();
        loop {
            if let Some(redirect) = self.redirect() {
                redirects.push(redirect);
            } else if let Some(word) = self.word() {
                words.push(word);
            } else {
                break;
            }
        }
        let has_parenthesis = self.rest().starts_with('(');
        if has_parenthesis && words.len() == 1 {
            return self.function(&words[0]);
        }
        if has_parenthesis || (words.is_empty() && redirects.is_empty()) {
            self.fail_here();
        }
        SyntaxNode::Simple(words)
    }

    /// Reads what follows the name of a function.
    fn function(&mut self, name: &Word) -> SyntaxNode {
        self.skip_blanks();
        if self.take("(") {
            self.skip_blanks();
            self.expect(")", self.at);
        }
        self.skip_lines();
        SyntaxNode::Function(name.text(), Box::new(self.deeper(Self::stage)))
    }

    fn branches(&mut self) -> SyntaxNode {
        let start = self.at;
        let mut branches = vec![(self.list_until("then"), self.list())];
        while self.keyword("elif") {
            branches.push((self.list_until("then"), self.list()));
        }
        if self.keyword("else") {
            branches.push((List::default(), self.list()));
        }
        self.expect("fi", start);
        SyntaxNode::If(branches)
    }

    fn case(&mut self) -> SyntaxNode {
        let start = self.at;
        let value = self.word().unwrap_or_default();
        self.skip_lines();
        self.expect("in", start);
        self.skip_lines();
        let (mut arms, mut falls_through) = (Vec::new(), false);
        while !self.rest().is_empty() && !self.is_at_keyword("esac") {
            self.take("(");
            let mut patterns = self.words();
            while self.take("|") {
                patterns.extend(self.words());
            }
            self.expect(")", self.at);
            arms.push((patterns, self.list()));
            falls_through |= self.take_any(&[";;&", ";&"]).is_some();
            self.take(";;");
            self.skip_lines();
        }
        self.expect("esac", start);
        SyntaxNode::Case {
            value,
            arms,
            falls_through,
        }
    }

    fn for_loop(&mut self) -> SyntaxNode {
        let start = self.at;
        let variable = self.word().unwrap_or_else(|| self.arithmetic());
        self.skip_lines();
        let values = if self.keyword("in") {
            self.words()
        } else {
            Vec::new()
        };
        self.take(";");
        self.skip_lines();
        let body = if self.keyword("{") {
            self.list_until("}")
        } else {
            self.expect("do", start);
            self.list_until("done")
        };
        SyntaxNode::For {
            variable,
            values,
            body,
        }
    }

    fn redirect(&mut self) -> Option<Redirect> {
        const OPERATORS: [&str; 12] = [
            "<<<", "<<-", "<<", "<&", "<>", "<", "&>>", "&>", ">>", ">&", ">|", ">",
        ];
        self.skip_blanks();
        let after = self.rest().trim_start_matches(|c: char| c.is_ascii_digit());
        let descriptor = &self.rest()[..self.rest().len() - after.len()];
        let operator = OPERATORS
            .into_iter()
            .find(|operator| after.starts_with(operator))?;
        if !super::tokens::ends_word(after) {
            return None;
        }
        self.at += descriptor.len() + operator.len();
        // If it is missing, this is usually the end of an unknown expression.
        let word = self.word().unwrap_or_default();
        Some(match (descriptor, operator) {
            (_, "<<" | "<<-") => {
                self.documents.push(Document {
                    marker: word.text(),
                    opened_at: self.at - 1,
                    strips_tabs: operator == "<<-",
                    expands: !word.is_quoted,
                    ..Document::default()
                });
                Redirect::Document(self.documents.len() - 1)
            }
            ("" | "1", ">" | ">|" | "&>" | ">>" | "&>>") => Redirect::Output {
                path: word,
                appends: operator.ends_with(">>"),
            },
            _ => Redirect::Other(word),
        })
    }
}
