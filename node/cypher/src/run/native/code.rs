//! Finds the code of the entries of the catalogue that are written in Rust.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use crate::builtin::Builtin;
use crate::function::{Function, NativeFunction};
use crate::run::procedure::NativeProcedure;
use crate::run::{apoc, gds, search};

/// The code for one file of the catalogue.
pub struct Group {
    pub functions: &'static [NativeFunction],
    pub procedures: &'static [(&'static str, NativeProcedure)],
}

static FUNCTIONS: LazyLock<BTreeMap<&str, Function>> = LazyLock::new(|| {
    let with_signature = |native: &NativeFunction| {
        let builtin = Builtin::function(native.name).expect("the catalogue has every function");
        (
            native.name,
            Function::of_signature(native, &builtin.inputs, builtin.outputs[0].kinds),
        )
    };
    apoc::GROUPS
        .iter()
        .flat_map(|group| group.functions)
        .chain(gds::FUNCTIONS)
        .map(with_signature)
        .collect()
});

static PROCEDURES: LazyLock<BTreeMap<&str, NativeProcedure>> = LazyLock::new(|| {
    let of_apoc = apoc::GROUPS.iter().flat_map(|group| group.procedures);
    let jobs = Builtin::procedures().filter(|procedure| procedure.is_job());
    super::PROCEDURES
        .iter()
        .chain(search::PROCEDURES)
        .chain(of_apoc)
        .copied()
        .chain(jobs.map(|procedure| (procedure.name, gds::PROCEDURE)))
        .collect()
});

/// The name must be spelled as in the catalogue.
pub fn native_function(name: &str) -> Option<&'static Function> {
    FUNCTIONS.get(name)
}

pub fn native_procedure(name: &str) -> Option<NativeProcedure> {
    PROCEDURES.get(name).copied()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn exactly_the_procedures_without_a_body_have_code() {
        let without_body = Builtin::procedures().filter(|procedure| procedure.body.is_none());
        let mut names = Vec::from_iter(without_body.map(|procedure| procedure.name));
        names.sort_unstable();
        assert_eq!(names, Vec::from_iter(PROCEDURES.keys().copied()));
    }
}
