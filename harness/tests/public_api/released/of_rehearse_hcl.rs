// Written by ci/public_api.py. Do not edit.
use crate::any;
use ::rehearse_hcl::{Field as _, Number as _, Type as _, duplicates as _, duration as _, eval as _, functions as _, language as _, limits as _, nearest as _, order as _, outdated as _, provenance as _, render as _, source as _, template as _, text as _, value as _, without_mark as _};
use ::rehearse_hcl::duplicates::{plain as _};
use ::rehearse_hcl::duration::{Nanos as _, format as _, parse as _};
use ::rehearse_hcl::eval::{EvalError as _, Evaluated as _, Found as _, Names as _, Scope as _, eval as _, eval_code as _, fault as _, text_of as _, unsupported_error as _};
use ::rehearse_hcl::functions::{cleaned as _, from_json as _, gzip as _, reads_files as _};
use ::rehearse_hcl::language::{JOB_FILES as _, JOB_VALUES as _, Language as _, Named as _, SCENARIOS as _, TERRAFORM as _};
use ::rehearse_hcl::limits::{ELEMENTS as _, LEVELS as _, TEXT as _, check as _, elements as _};
use ::rehearse_hcl::order::{Compute as _, compute as _};
use ::rehearse_hcl::outdated::{bool_as_number as _, is_outdated as _, parse_body as _};
use ::rehearse_hcl::provenance::{LineSites as _, Provenance as _};
use ::rehearse_hcl::source::{Code as _, Origin as _, Site as _, Source as _, SyntaxError as _, parse_body as _, parse_expression as _, parse_value as _};
use ::rehearse_hcl::template::{Node as _, Style as _, parse as _};
use ::rehearse_hcl::text::{SyntaxError as _, block_comment_length as _, parse_body as _, parse_expr as _, parse_job as _};
use ::rehearse_hcl::value::{Cause as _, ResourceValue as _, Unknown as _, Value as _, Why as _};
fn Field(it: &rehearse_hcl::Field) {
    match it {
        rehearse_hcl::Field { kind: a0, optional: a1, default: a2 } => {
            let _: &rehearse_hcl::Type = a0;
            let _: &bool = a1;
            let _: &Option<rehearse_hcl::value::Value> = a2; }
    }
}
fn Field_Traits() where rehearse_hcl::Field: Clone + PartialEq + Send + Sync + std::fmt::Debug {}
fn Number(it: &rehearse_hcl::Number) {
    match it {
        rehearse_hcl::Number { .. } => { }
    }
}
fn Number_parse(a0: &str) { let _: Option<rehearse_hcl::Number> = rehearse_hcl::Number::parse(a0); }
fn Number_as_i64(a0: rehearse_hcl::Number) { let _: Option<i64> = rehearse_hcl::Number::as_i64(a0); }
fn Number_as_f64(a0: rehearse_hcl::Number) { let _: f64 = rehearse_hcl::Number::as_f64(a0); }
fn Number_as_usize(a0: rehearse_hcl::Number) { let _: Option<usize> = rehearse_hcl::Number::as_usize(a0); }
fn Number_is_double(a0: rehearse_hcl::Number) { let _: bool = rehearse_hcl::Number::is_double(a0); }
fn Number_is_whole(a0: rehearse_hcl::Number) { let _: bool = rehearse_hcl::Number::is_whole(a0); }
fn Number_plus(a0: rehearse_hcl::Number, a1: rehearse_hcl::Number) { let _: Option<rehearse_hcl::Number> = rehearse_hcl::Number::plus(a0, a1); }
fn Number_negated(a0: rehearse_hcl::Number) { let _: rehearse_hcl::Number = rehearse_hcl::Number::negated(a0); }
fn Number_times(a0: rehearse_hcl::Number, a1: rehearse_hcl::Number) { let _: Option<rehearse_hcl::Number> = rehearse_hcl::Number::times(a0, a1); }
fn Number_over(a0: rehearse_hcl::Number, a1: rehearse_hcl::Number) { let _: Option<rehearse_hcl::Number> = rehearse_hcl::Number::over(a0, a1); }
fn Number_remainder(a0: rehearse_hcl::Number, a1: rehearse_hcl::Number) { let _: Option<rehearse_hcl::Number> = rehearse_hcl::Number::remainder(a0, a1); }
fn Number_floor(a0: rehearse_hcl::Number) { let _: rehearse_hcl::Number = rehearse_hcl::Number::floor(a0); }
fn Number_ceil(a0: rehearse_hcl::Number) { let _: rehearse_hcl::Number = rehearse_hcl::Number::ceil(a0); }
fn Number_decimal(a0: rehearse_hcl::Number) { let _: Option<String> = rehearse_hcl::Number::decimal(a0); }
fn Number_Traits() where rehearse_hcl::Number: Clone + Copy + Eq + From<i64> + From<usize> + Ord + PartialEq + PartialOrd + Send + Sync + std::fmt::Debug + std::fmt::Display + std::hash::Hash {}
fn Type(it: &rehearse_hcl::Type) {
    match it {
        rehearse_hcl::Type::Any {  } => { }
        rehearse_hcl::Type::String {  } => { }
        rehearse_hcl::Type::Number {  } => { }
        rehearse_hcl::Type::Bool {  } => { }
        rehearse_hcl::Type::List { 0: a0 } => {
            let _: &Box<rehearse_hcl::Type> = a0; }
        rehearse_hcl::Type::Set { 0: a0 } => {
            let _: &Box<rehearse_hcl::Type> = a0; }
        rehearse_hcl::Type::Map { 0: a0 } => {
            let _: &Box<rehearse_hcl::Type> = a0; }
        rehearse_hcl::Type::Tuple { 0: a0 } => {
            let _: &Vec<rehearse_hcl::Type> = a0; }
        rehearse_hcl::Type::Object { 0: a0 } => {
            let _: &std::collections::BTreeMap<String, rehearse_hcl::Field> = a0; }
    }
}
fn Type_parse(a0: &hcl_edit::expr::Expression, a1: &rehearse_hcl::source::Origin, a2: &rehearse_hcl::eval::Scope<'_>) { let _: Result<rehearse_hcl::Type, rehearse_hcl::eval::EvalError> = rehearse_hcl::Type::parse(a0, a1, a2); }
fn Type_convert(a0: &rehearse_hcl::Type, a1: rehearse_hcl::value::Value) { let _: Result<rehearse_hcl::value::Value, String> = rehearse_hcl::Type::convert(a0, a1); }
fn Type_Traits() where rehearse_hcl::Type: Clone + PartialEq + Send + Sync + std::fmt::Debug {}
fn duplicates_plain(a0: &hcl_edit::expr::ObjectKey, a1: &rehearse_hcl::source::Origin) { let _: Option<String> = rehearse_hcl::duplicates::plain(a0, a1); }
fn duration_Nanos() { let _: &i64 = &*any::<&rehearse_hcl::duration::Nanos>(); }
fn duration_format(a0: rehearse_hcl::duration::Nanos) { let _: String = rehearse_hcl::duration::format(a0); }
fn duration_parse(a0: &str) { let _: Result<rehearse_hcl::duration::Nanos, String> = rehearse_hcl::duration::parse(a0); }
fn eval_EvalError(it: &rehearse_hcl::eval::EvalError) {
    match it {
        rehearse_hcl::eval::EvalError { site: a0, message: a1, why: a2 } => {
            let _: &rehearse_hcl::source::Site = a0;
            let _: &String = a1;
            let _: &rehearse_hcl::value::Why = a2; }
    }
}
fn eval_EvalError_Traits() where rehearse_hcl::eval::EvalError: Clone + Eq + From<rehearse_hcl::source::SyntaxError> + PartialEq + Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display {}
fn eval_Evaluated() { let _: &Result<rehearse_hcl::value::Value, rehearse_hcl::eval::EvalError> = &*any::<&rehearse_hcl::eval::Evaluated>(); }
fn eval_Found<'a>(it: &rehearse_hcl::eval::Found<'a>) {
    match it {
        rehearse_hcl::eval::Found::Kept { 0: a0 } => {
            let _: &&'a rehearse_hcl::value::Value = a0; }
        rehearse_hcl::eval::Found::Shared { 0: a0 } => {
            let _: &std::rc::Rc<rehearse_hcl::value::Value> = a0; }
    }
}
fn eval_Found_into_value(a0: rehearse_hcl::eval::Found<'_>) { let _: rehearse_hcl::value::Value = rehearse_hcl::eval::Found::<'_>::into_value(a0); }
fn eval_Found_Traits() where rehearse_hcl::eval::Found<'static>: std::ops::Deref {}
fn eval_Names_Required() {
    #[derive(Clone, Debug, serde::Deserialize, serde::Serialize)]
    struct Outside;
    impl rehearse_hcl::eval::Names for Outside {
        fn resolve(self: &Self, _: &str, _: Option<&str>, _: Option<&str>, _: &rehearse_hcl::source::Site) -> Result<(rehearse_hcl::value::Value, usize), rehearse_hcl::eval::EvalError> { any() }
        fn note_file(self: &Self, _: &std::path::Path) { any() }
    }
}
fn eval_Names_All() {
    #[derive(Clone, Debug, serde::Deserialize, serde::Serialize)]
    struct Outside;
    impl rehearse_hcl::eval::Names for Outside {
        fn resolve(self: &Self, _: &str, _: Option<&str>, _: Option<&str>, _: &rehearse_hcl::source::Site) -> Result<(rehearse_hcl::value::Value, usize), rehearse_hcl::eval::EvalError> { any() }
        fn find(self: &Self, _: &str, _: Option<&str>, _: Option<&str>, _: &rehearse_hcl::source::Site) -> Result<(rehearse_hcl::eval::Found<'_>, usize), rehearse_hcl::eval::EvalError> { any() }
        fn is_left(self: &Self, _: &str) -> bool { any() }
        fn workspace(self: &Self) -> Option<&str> { any() }
        fn is_outdated(self: &Self) -> bool { any() }
        fn note_outdated(self: &Self, _: &rehearse_hcl::source::Site, _: &str) { any() }
        fn is_sensitive(self: &Self, _: &str) -> Option<bool> { any() }
        fn random_placeholder(self: &Self, _: &str) -> Option<rehearse_hcl::value::Value> { any() }
        fn file_placeholder(self: &Self, _: &str) -> Option<rehearse_hcl::value::Value> { any() }
        fn is_placeholder(self: &Self, _: &str) -> bool { any() }
        fn note_file(self: &Self, _: &std::path::Path) { any() }
        fn reads_files(self: &Self) -> Result<(), String> { any() }
        fn home(self: &Self) -> Option<std::path::PathBuf> { any() }
    }
}
fn eval_Names_Dyn(_: &dyn rehearse_hcl::eval::Names) {}
fn eval_Scope<'a>(it: &rehearse_hcl::eval::Scope<'a>) {
    match it {
        rehearse_hcl::eval::Scope { names: a0, dir: a1, language: a2, .. } => {
            let _: &Option<&'a dyn rehearse_hcl::eval::Names> = a0;
            let _: &&'a std::path::Path = a1;
            let _: &&'static rehearse_hcl::language::Language = a2; }
    }
}
fn eval_Scope_new<'a>(a0: Option<&'a dyn rehearse_hcl::eval::Names>, a1: &'a std::path::Path) { let _: rehearse_hcl::eval::Scope<'a> = rehearse_hcl::eval::Scope::<'a>::new(a0, a1); }
fn eval_Scope_of<'a>(a0: &'static rehearse_hcl::language::Language, a1: Option<&'a dyn rehearse_hcl::eval::Names>, a2: &'a std::path::Path) { let _: rehearse_hcl::eval::Scope<'a> = rehearse_hcl::eval::Scope::<'a>::of(a0, a1, a2); }
fn eval_Scope_recording<'a>(a0: rehearse_hcl::eval::Scope<'a>, a1: &'a rehearse_hcl::provenance::Provenance) { let _: rehearse_hcl::eval::Scope<'a> = rehearse_hcl::eval::Scope::<'a>::recording(a0, a1); }
fn eval_Scope_with<'a>(a0: &'a rehearse_hcl::eval::Scope<'a>, a1: &'a std::collections::BTreeMap<String, rehearse_hcl::value::Value>) { let _: rehearse_hcl::eval::Scope<'a> = rehearse_hcl::eval::Scope::<'a>::with(a0, a1); }
fn eval_Scope_Traits() where rehearse_hcl::eval::Scope<'static>: Clone + Copy {}
fn eval_eval(a0: &hcl_edit::expr::Expression, a1: &rehearse_hcl::source::Origin, a2: &rehearse_hcl::eval::Scope<'_>) { let _: rehearse_hcl::eval::Evaluated = rehearse_hcl::eval::eval(a0, a1, a2); }
fn eval_eval_code(a0: &rehearse_hcl::source::Code, a1: &rehearse_hcl::eval::Scope<'_>) { let _: rehearse_hcl::eval::Evaluated = rehearse_hcl::eval::eval_code(a0, a1); }
fn eval_fault(a0: rehearse_hcl::source::Site, a1: impl Into<String>) { let _: rehearse_hcl::eval::EvalError = rehearse_hcl::eval::fault(a0, a1); }
fn eval_text_of(a0: &hcl_edit::expr::Expression, a1: &rehearse_hcl::source::Origin) { let _: String = rehearse_hcl::eval::text_of(a0, a1); }
fn eval_unsupported_error(a0: rehearse_hcl::source::Site, a1: impl Into<String>) { let _: rehearse_hcl::eval::EvalError = rehearse_hcl::eval::unsupported_error(a0, a1); }
fn functions_cleaned(a0: &std::path::Path) { let _: std::path::PathBuf = rehearse_hcl::functions::cleaned(a0); }
fn functions_from_json(a0: &serde_json::Value, a1: &rehearse_hcl::source::Site) { let _: rehearse_hcl::value::Value = rehearse_hcl::functions::from_json(a0, a1); }
fn functions_gzip(a0: &str) { let _: std::io::Result<Vec<u8>> = rehearse_hcl::functions::gzip(a0); }
fn functions_reads_files(a0: &str) { let _: bool = rehearse_hcl::functions::reads_files(a0); }
fn language_JOB_FILES() { let _: &rehearse_hcl::language::Language = &rehearse_hcl::language::JOB_FILES; }
fn language_JOB_VALUES() { let _: &rehearse_hcl::language::Language = &rehearse_hcl::language::JOB_VALUES; }
fn language_Language(it: &rehearse_hcl::language::Language) {
    match it {
        rehearse_hcl::language::Language { .. } => { }
    }
}
fn language_Language_function(a0: &rehearse_hcl::language::Language, a1: &str) { let _: rehearse_hcl::language::Named = rehearse_hcl::language::Language::function(a0, a1); }
fn language_Language_has_functions(a0: &rehearse_hcl::language::Language) { let _: bool = rehearse_hcl::language::Language::has_functions(a0); }
fn language_Language_functions(a0: &rehearse_hcl::language::Language) { let _: &dyn Iterator<Item = &'static str> = &rehearse_hcl::language::Language::functions(a0); }
fn language_Language_Traits() where rehearse_hcl::language::Language: Send + Sync + std::fmt::Debug {}
fn language_Named(it: &rehearse_hcl::language::Named) {
    match it {
        rehearse_hcl::language::Named::Computed { 0: a0 } => {
            let _: &&'static str = a0; }
        rehearse_hcl::language::Named::Unevaluated {  } => { }
        rehearse_hcl::language::Named::Unknown {  } => { }
    }
}
fn language_Named_Traits() where rehearse_hcl::language::Named: Clone + Copy + Eq + PartialEq + Send + Sync + std::fmt::Debug {}
fn language_SCENARIOS() { let _: &rehearse_hcl::language::Language = &rehearse_hcl::language::SCENARIOS; }
fn language_TERRAFORM() { let _: &rehearse_hcl::language::Language = &rehearse_hcl::language::TERRAFORM; }
fn limits_ELEMENTS() { let _: &usize = &rehearse_hcl::limits::ELEMENTS; }
fn limits_LEVELS() { let _: &usize = &rehearse_hcl::limits::LEVELS; }
fn limits_TEXT() { let _: &usize = &rehearse_hcl::limits::TEXT; }
fn limits_check(a0: &rehearse_hcl::value::Value) { let _: Result<(), String> = rehearse_hcl::limits::check(a0); }
fn limits_elements(a0: &rehearse_hcl::value::Value) { let _: usize = rehearse_hcl::limits::elements(a0); }
fn nearest<'k>(a0: &str, a1: impl IntoIterator<Item = &'k str>) { let _: Option<&'k str> = rehearse_hcl::nearest(a0, a1); }
// Not checked, because its types cannot be written here: rehearse_hcl::order::Compute
fn order_compute<C: rehearse_hcl::order::Compute>(a0: &mut C, a1: <C as rehearse_hcl::order::Compute>::Part) { let _: () = rehearse_hcl::order::compute::<C>(a0, a1); }
fn outdated_bool_as_number(a0: rehearse_hcl::value::Value, a1: &rehearse_hcl::eval::Scope<'_>, a2: &rehearse_hcl::source::Site) { let _: rehearse_hcl::value::Value = rehearse_hcl::outdated::bool_as_number(a0, a1, a2); }
fn outdated_is_outdated<'a>(a0: impl Iterator<Item = &'a str>) { let _: bool = rehearse_hcl::outdated::is_outdated(a0); }
fn outdated_parse_body(a0: &rehearse_hcl::source::Source) { let _: Result<(hcl_edit::structure::Body, Vec<(rehearse_hcl::source::Site, String)>), rehearse_hcl::source::SyntaxError> = rehearse_hcl::outdated::parse_body(a0); }
fn provenance_LineSites() { let _: &std::sync::Arc<[Option<rehearse_hcl::source::Site>]> = &*any::<&rehearse_hcl::provenance::LineSites>(); }
fn provenance_Provenance(it: &rehearse_hcl::provenance::Provenance) {
    match it {
        rehearse_hcl::provenance::Provenance { .. } => { }
    }
}
fn provenance_Provenance_of(a0: &rehearse_hcl::provenance::Provenance, a1: &str) { let _: Option<rehearse_hcl::provenance::LineSites> = rehearse_hcl::provenance::Provenance::of(a0, a1); }
fn provenance_Provenance_all(a0: &rehearse_hcl::provenance::Provenance) { let _: Vec<(std::sync::Arc<str>, rehearse_hcl::provenance::LineSites)> = rehearse_hcl::provenance::Provenance::all(a0); }
fn provenance_Provenance_add_file(a0: &rehearse_hcl::provenance::Provenance, a1: &str, a2: &std::path::Path) { let _: () = rehearse_hcl::provenance::Provenance::add_file(a0, a1, a2); }
fn provenance_Provenance_add_edited(a0: &rehearse_hcl::provenance::Provenance, a1: &str, a2: &str) { let _: () = rehearse_hcl::provenance::Provenance::add_edited(a0, a1, a2); }
fn provenance_Provenance_add_combined(a0: &rehearse_hcl::provenance::Provenance, a1: &str, a2: &[&str]) { let _: () = rehearse_hcl::provenance::Provenance::add_combined(a0, a1, a2); }
fn provenance_Provenance_Traits() where rehearse_hcl::provenance::Provenance: Default + Send + Sync + std::fmt::Debug {}
fn render(a0: &rehearse_hcl::source::Origin, a1: usize, a2: rehearse_hcl::template::Style, a3: &rehearse_hcl::eval::Scope<'_>) { let _: rehearse_hcl::eval::Evaluated = rehearse_hcl::render(a0, a1, a2, a3); }
fn source_Code(it: &rehearse_hcl::source::Code) {
    match it {
        rehearse_hcl::source::Code { expr: a0, origin: a1 } => {
            let _: &hcl_edit::expr::Expression = a0;
            let _: &rehearse_hcl::source::Origin = a1; }
    }
}
fn source_Code_Traits() where rehearse_hcl::source::Code: Clone + Send + Sync + std::fmt::Debug {}
fn source_Origin(it: &rehearse_hcl::source::Origin) {
    match it {
        rehearse_hcl::source::Origin { source: a0, base: a1, .. } => {
            let _: &std::sync::Arc<rehearse_hcl::source::Source> = a0;
            let _: &usize = a1; }
    }
}
fn source_Origin_whole(a0: std::sync::Arc<rehearse_hcl::source::Source>) { let _: rehearse_hcl::source::Origin = rehearse_hcl::source::Origin::whole(a0); }
fn source_Origin_of_value(a0: String, a1: &std::path::Path, a2: Option<rehearse_hcl::provenance::LineSites>) { let _: rehearse_hcl::source::Origin = rehearse_hcl::source::Origin::of_value(a0, a1, a2); }
fn source_Origin_site(a0: &rehearse_hcl::source::Origin, a1: Option<std::ops::Range<usize>>) { let _: rehearse_hcl::source::Site = rehearse_hcl::source::Origin::site(a0, a1); }
fn source_Origin_text(a0: &rehearse_hcl::source::Origin, a1: std::ops::Range<usize>) { let _: &str = rehearse_hcl::source::Origin::text(a0, a1); }
fn source_Origin_inner(a0: &rehearse_hcl::source::Origin, a1: usize) { let _: rehearse_hcl::source::Origin = rehearse_hcl::source::Origin::inner(a0, a1); }
fn source_Origin_Traits() where rehearse_hcl::source::Origin: Clone + Send + Sync + std::fmt::Debug {}
fn source_Site(it: &rehearse_hcl::source::Site) {
    match it {
        rehearse_hcl::source::Site { file: a0, line: a1, column: a2 } => {
            let _: &std::path::PathBuf = a0;
            let _: &usize = a1;
            let _: &usize = a2; }
    }
}
fn source_Site_start_of(a0: &std::path::Path) { let _: rehearse_hcl::source::Site = rehearse_hcl::source::Site::start_of(a0); }
fn source_Site_option(a0: &str) { let _: rehearse_hcl::source::Site = rehearse_hcl::source::Site::option(a0); }
fn source_Site_exact(a0: &rehearse_hcl::source::Site) { let _: String = rehearse_hcl::source::Site::exact(a0); }
fn source_Site_Traits() where rehearse_hcl::source::Site: Clone + Eq + Ord + PartialEq + PartialOrd + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug + std::fmt::Display + std::hash::Hash {}
fn source_Source(it: &rehearse_hcl::source::Source) {
    match it {
        rehearse_hcl::source::Source { path: a0, text: a1 } => {
            let _: &std::path::PathBuf = a0;
            let _: &String = a1; }
    }
}
fn source_Source_new(a0: impl Into<std::path::PathBuf>, a1: impl Into<String>) { let _: rehearse_hcl::source::Source = rehearse_hcl::source::Source::new(a0, a1); }
fn source_Source_read(a0: &std::path::Path) { let _: std::io::Result<std::sync::Arc<rehearse_hcl::source::Source>> = rehearse_hcl::source::Source::read(a0); }
fn source_Source_of(a0: &std::path::Path, a1: Vec<u8>) { let _: std::io::Result<std::sync::Arc<rehearse_hcl::source::Source>> = rehearse_hcl::source::Source::of(a0, a1); }
fn source_Source_site(a0: &rehearse_hcl::source::Source, a1: usize) { let _: rehearse_hcl::source::Site = rehearse_hcl::source::Source::site(a0, a1); }
fn source_Source_Traits() where rehearse_hcl::source::Source: Send + Sync + std::fmt::Debug {}
fn source_SyntaxError(it: &rehearse_hcl::source::SyntaxError) {
    match it {
        rehearse_hcl::source::SyntaxError { site: a0, message: a1 } => {
            let _: &rehearse_hcl::source::Site = a0;
            let _: &String = a1; }
    }
}
fn source_SyntaxError_Traits() where rehearse_hcl::eval::EvalError: From<rehearse_hcl::source::SyntaxError>, rehearse_hcl::source::SyntaxError: Clone + Eq + PartialEq + Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display {}
fn source_parse_body(a0: &rehearse_hcl::source::Source) { let _: Result<hcl_edit::structure::Body, rehearse_hcl::source::SyntaxError> = rehearse_hcl::source::parse_body(a0); }
fn source_parse_expression(a0: &rehearse_hcl::source::Origin, a1: usize) { let _: Result<rehearse_hcl::source::Code, rehearse_hcl::source::SyntaxError> = rehearse_hcl::source::parse_expression(a0, a1); }
fn source_parse_value(a0: &rehearse_hcl::source::Source, a1: usize) { let _: Result<hcl_edit::expr::Expression, rehearse_hcl::source::SyntaxError> = rehearse_hcl::source::parse_value(a0, a1); }
fn template_Node(it: &rehearse_hcl::template::Node) {
    match it {
        rehearse_hcl::template::Node::Literal { 0: a0, 1: a1 } => {
            let _: &String = a0;
            let _: &usize = a1; }
        rehearse_hcl::template::Node::Value { 0: a0 } => {
            let _: &Box<rehearse_hcl::source::Code> = a0; }
        rehearse_hcl::template::Node::If { condition: a0, then: a1, otherwise: a2 } => {
            let _: &Box<rehearse_hcl::source::Code> = a0;
            let _: &Vec<rehearse_hcl::template::Node> = a1;
            let _: &Vec<rehearse_hcl::template::Node> = a2; }
        rehearse_hcl::template::Node::For { key: a0, value: a1, collection: a2, body: a3 } => {
            let _: &Option<String> = a0;
            let _: &String = a1;
            let _: &Box<rehearse_hcl::source::Code> = a2;
            let _: &Vec<rehearse_hcl::template::Node> = a3; }
    }
}
fn template_Node_Traits() where rehearse_hcl::template::Node: Clone + Send + Sync + std::fmt::Debug {}
fn template_Style(it: &rehearse_hcl::template::Style) {
    match it {
        rehearse_hcl::template::Style::Quoted {  } => { }
        rehearse_hcl::template::Style::Plain {  } => { }
        rehearse_hcl::template::Style::Flush {  } => { }
    }
}
fn template_Style_Traits() where rehearse_hcl::template::Style: Clone + Copy + Eq + PartialEq + Send + Sync + std::fmt::Debug {}
fn template_parse(a0: &rehearse_hcl::source::Origin, a1: usize, a2: rehearse_hcl::template::Style) { let _: Result<Vec<rehearse_hcl::template::Node>, rehearse_hcl::source::SyntaxError> = rehearse_hcl::template::parse(a0, a1, a2); }
fn text_SyntaxError(it: &rehearse_hcl::text::SyntaxError) {
    match it {
        rehearse_hcl::text::SyntaxError { line: a0, column: a1, offset: a2, message: a3 } => {
            let _: &usize = a0;
            let _: &usize = a1;
            let _: &usize = a2;
            let _: &String = a3; }
    }
}
fn text_SyntaxError_Traits() where rehearse_hcl::text::SyntaxError: Clone + Eq + From<hcl_edit::parser::Error> + PartialEq + Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display {}
fn text_block_comment_length(a0: &str) { let _: Option<usize> = rehearse_hcl::text::block_comment_length(a0); }
fn text_parse_body(a0: &str) { let _: Result<hcl_edit::structure::Body, rehearse_hcl::text::SyntaxError> = rehearse_hcl::text::parse_body(a0); }
fn text_parse_expr(a0: &str) { let _: Result<hcl_edit::expr::Expression, rehearse_hcl::text::SyntaxError> = rehearse_hcl::text::parse_expr(a0); }
fn text_parse_job(a0: &str) { let _: Result<hcl_edit::structure::Body, rehearse_hcl::text::SyntaxError> = rehearse_hcl::text::parse_job(a0); }
fn value_Cause(it: &rehearse_hcl::value::Cause) {
    match it {
        rehearse_hcl::value::Cause { why: a0, what: a1, site: a2 } => {
            let _: &rehearse_hcl::value::Why = a0;
            let _: &String = a1;
            let _: &rehearse_hcl::source::Site = a2; }
    }
}
fn value_Cause_option(a0: &rehearse_hcl::value::Cause) { let _: Option<&'static str> = rehearse_hcl::value::Cause::option(a0); }
fn value_Cause_all(a0: &[rehearse_hcl::value::Cause]) { let _: String = rehearse_hcl::value::Cause::all(a0); }
fn value_Cause_hint(a0: &rehearse_hcl::value::Cause) { let _: String = rehearse_hcl::value::Cause::hint(a0); }
fn value_Cause_Traits() where rehearse_hcl::value::Cause: Clone + Eq + Ord + PartialEq + PartialOrd + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn value_ResourceValue(it: &rehearse_hcl::value::ResourceValue) {
    match it {
        rehearse_hcl::value::ResourceValue { address: a0, data: a1, attributes: a2, blocks: a3, site: a4 } => {
            let _: &String = a0;
            let _: &bool = a1;
            let _: &std::collections::BTreeMap<String, rehearse_hcl::value::Value> = a2;
            let _: &std::collections::BTreeSet<String> = a3;
            let _: &rehearse_hcl::source::Site = a4; }
    }
}
fn value_ResourceValue_attribute(a0: &rehearse_hcl::value::ResourceValue, a1: &str) { let _: Option<rehearse_hcl::value::Value> = rehearse_hcl::value::ResourceValue::attribute(a0, a1); }
fn value_ResourceValue_asked_for(a0: &rehearse_hcl::value::ResourceValue, a1: &str, a2: &rehearse_hcl::source::Site) { let _: rehearse_hcl::value::Value = rehearse_hcl::value::ResourceValue::asked_for(a0, a1, a2); }
fn value_ResourceValue_Traits() where rehearse_hcl::value::ResourceValue: PartialEq + Send + Sync + std::fmt::Debug {}
fn value_Unknown(it: &rehearse_hcl::value::Unknown) {
    match it {
        rehearse_hcl::value::Unknown { expression: a0, causes: a1, partial: a2 } => {
            let _: &String = a0;
            let _: &Vec<rehearse_hcl::value::Cause> = a1;
            let _: &Option<String> = a2; }
    }
}
fn value_Unknown_of(a0: rehearse_hcl::value::Why, a1: impl Into<String>, a2: rehearse_hcl::source::Site) { let _: rehearse_hcl::value::Unknown = rehearse_hcl::value::Unknown::of(a0, a1, a2); }
fn value_Unknown_in_part(a0: &rehearse_hcl::value::Unknown) { let _: String = rehearse_hcl::value::Unknown::in_part(a0); }
fn value_Unknown_within(a0: &rehearse_hcl::value::Unknown, a1: impl Into<String>) { let _: rehearse_hcl::value::Unknown = rehearse_hcl::value::Unknown::within(a0, a1); }
fn value_Unknown_joined(a0: impl Into<String>, a1: &[rehearse_hcl::value::Unknown]) { let _: rehearse_hcl::value::Unknown = rehearse_hcl::value::Unknown::joined(a0, a1); }
fn value_Unknown_Traits() where rehearse_hcl::value::Unknown: Clone + PartialEq + Send + Sync + std::fmt::Debug {}
fn value_Value(it: &rehearse_hcl::value::Value) {
    match it {
        rehearse_hcl::value::Value::Null {  } => { }
        rehearse_hcl::value::Value::Bool { 0: a0 } => {
            let _: &bool = a0; }
        rehearse_hcl::value::Value::Number { 0: a0 } => {
            let _: &rehearse_hcl::Number = a0; }
        rehearse_hcl::value::Value::String { 0: a0 } => {
            let _: &String = a0; }
        rehearse_hcl::value::Value::Tuple { 0: a0 } => {
            let _: &Vec<rehearse_hcl::value::Value> = a0; }
        rehearse_hcl::value::Value::List { 0: a0 } => {
            let _: &Vec<rehearse_hcl::value::Value> = a0; }
        rehearse_hcl::value::Value::Set { 0: a0 } => {
            let _: &Vec<rehearse_hcl::value::Value> = a0; }
        rehearse_hcl::value::Value::Object { 0: a0 } => {
            let _: &std::collections::BTreeMap<String, rehearse_hcl::value::Value> = a0; }
        rehearse_hcl::value::Value::Map { 0: a0 } => {
            let _: &std::collections::BTreeMap<String, rehearse_hcl::value::Value> = a0; }
        rehearse_hcl::value::Value::Resource { 0: a0 } => {
            let _: &std::sync::Arc<rehearse_hcl::value::ResourceValue> = a0; }
        rehearse_hcl::value::Value::Unknown { 0: a0 } => {
            let _: &rehearse_hcl::value::Unknown = a0; }
    }
}
fn value_Value_string(a0: impl Into<String>) { let _: rehearse_hcl::value::Value = rehearse_hcl::value::Value::string(a0); }
fn value_Value_whole(a0: usize) { let _: rehearse_hcl::value::Value = rehearse_hcl::value::Value::whole(a0); }
fn value_Value_type_name(a0: &rehearse_hcl::value::Value) { let _: &'static str = rehearse_hcl::value::Value::type_name(a0); }
fn value_Value_elements(a0: &rehearse_hcl::value::Value) { let _: Option<&[rehearse_hcl::value::Value]> = rehearse_hcl::value::Value::elements(a0); }
fn value_Value_attributes(a0: &rehearse_hcl::value::Value) { let _: Option<&std::collections::BTreeMap<String, rehearse_hcl::value::Value>> = rehearse_hcl::value::Value::attributes(a0); }
fn value_Value_attribute(a0: &rehearse_hcl::value::Value, a1: &str) { let _: Option<&rehearse_hcl::value::Value> = rehearse_hcl::value::Value::attribute(a0, a1); }
fn value_Value_as_str(a0: &rehearse_hcl::value::Value) { let _: Option<&str> = rehearse_hcl::value::Value::as_str(a0); }
fn value_Value_as_bool(a0: &rehearse_hcl::value::Value) { let _: Option<bool> = rehearse_hcl::value::Value::as_bool(a0); }
fn value_Value_as_number(a0: &rehearse_hcl::value::Value) { let _: Option<rehearse_hcl::Number> = rehearse_hcl::value::Value::as_number(a0); }
fn value_Value_to_text(a0: &rehearse_hcl::value::Value) { let _: Option<String> = rehearse_hcl::value::Value::to_text(a0); }
fn value_Value_unknowns(a0: &rehearse_hcl::value::Value, a1: &mut Vec<rehearse_hcl::value::Unknown>) { let _: () = rehearse_hcl::value::Value::unknowns(a0, a1); }
fn value_Value_unknown(a0: &rehearse_hcl::value::Value, a1: &str) { let _: Option<rehearse_hcl::value::Unknown> = rehearse_hcl::value::Value::unknown(a0, a1); }
fn value_Value_to_json(a0: &rehearse_hcl::value::Value) { let _: serde_json::Value = rehearse_hcl::value::Value::to_json(a0); }
fn value_Value_set_of(a0: Vec<rehearse_hcl::value::Value>) { let _: rehearse_hcl::value::Value = rehearse_hcl::value::Value::set_of(a0); }
fn value_Value_Traits() where rehearse_hcl::value::Value: Clone + PartialEq + Send + Sync + std::fmt::Debug {}
fn value_Why(it: &rehearse_hcl::value::Why) {
    match it {
        rehearse_hcl::value::Why::AfterApply {  } => { }
        rehearse_hcl::value::Why::DataSource {  } => { }
        rehearse_hcl::value::Why::Function {  } => { }
        rehearse_hcl::value::Why::Kind {  } => { }
        rehearse_hcl::value::Why::RemoteModule {  } => { }
        rehearse_hcl::value::Why::NoValue {  } => { }
        rehearse_hcl::value::Why::Elsewhere {  } => { }
        rehearse_hcl::value::Why::Number {  } => { }
        rehearse_hcl::value::Why::Unread {  } => { }
        rehearse_hcl::value::Why::Error {  } => { }
    }
}
fn value_Why_Traits() where rehearse_hcl::value::Why: Clone + Copy + Eq + Ord + PartialEq + PartialOrd + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug + std::fmt::Display {}
fn without_mark(a0: &str) { let _: &str = rehearse_hcl::without_mark(a0); }
