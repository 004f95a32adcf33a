//! Finds the columns that are still needed after each operator, so that batches can drop the others.
//!
//! Operators are numbered in the order in which they run, each after the operators inside it. A column is needed after an
//! operator if one with a greater number reads it.

use super::{Column, Operator, Part};
use crate::hashed::HashMap;

#[derive(Debug, Default)]
pub struct Liveness {
    /// The numbers of the operators, by their [`identity`].
    numbers: HashMap<usize, u32>,
    /// For each column, the number of the last operator that reads it.
    last_reads: Vec<u32>,
}

/// The columns that are needed after one operator.
#[derive(Clone, Copy)]
pub struct Live<'a> {
    last_reads: &'a [u32],
    number: u32,
}

/// Identifies an operator while its plan exists.
pub fn identity(operator: &Operator) -> usize {
    std::ptr::from_ref(operator).addr()
}

impl Liveness {
    /// The operators must not move afterwards.
    pub fn of(operators: &[Operator], outputs: &[Column], columns: usize) -> Self {
        let mut liveness = Liveness {
            numbers: HashMap::default(),
            last_reads: vec![0; columns],
        };
        liveness.add_operators(operators);
        outputs
            .iter()
            .for_each(|column| liveness.last_reads[*column] = u32::MAX);
        liveness
    }

    fn add_operators(&mut self, operators: &[Operator]) {
        for operator in operators {
            let mut reads = Vec::new();
            operator.parts(&mut |part| self.add_part(part, &mut reads));
            let number = self.numbers.len() as u32 + 1;
            self.numbers.insert(identity(operator), number);
            reads.into_iter().for_each(|column| self.last_reads[column] = number);
        }
    }

    fn add_part(&mut self, part: Part, reads: &mut Vec<Column>) {
        match part {
            Part::Expr(expr) => expr.parts(&mut |part| self.add_part(part, reads)),
            Part::Operators(operators) => self.add_operators(operators),
            Part::Reads(column) => reads.push(*column),
            Part::Fills(_) => {}
        }
    }

    /// An operator of another plan keeps all columns.
    pub fn after(&self, operator: &Operator) -> Live<'_> {
        match self.numbers.get(&identity(operator)) {
            Some(number) => Live {
                last_reads: &self.last_reads,
                number: *number,
            },
            None => Live::ALL,
        }
    }
}

impl Live<'_> {
    pub const ALL: Live<'static> = Live {
        last_reads: &[],
        number: 0,
    };

    #[inline]
    pub fn has(self, column: Column) -> bool {
        self.last_reads.get(column).is_none_or(|last| *last > self.number)
    }
}
