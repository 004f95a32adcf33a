//! An empty program, which the alias `cargo build-all` names.
//!
//! Cargo gives libraries the features that tests need only if an example or a test is selected. With those features, programs
//! and tests share their compiled libraries.

fn main() {}
