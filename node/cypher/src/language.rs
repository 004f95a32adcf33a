//! The versions of Cypher. Both have the same grammar here, so the version decides only a few results.

use std::str::FromStr;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Language {
    #[default]
    Cypher5,
    Cypher25,
}

impl Language {
    pub fn number(self) -> u32 {
        match self {
            Language::Cypher5 => 5,
            Language::Cypher25 => 25,
        }
    }
}

impl FromStr for Language {
    type Err = &'static str;

    fn from_str(number: &str) -> Result<Self, Self::Err> {
        match number {
            "5" => Ok(Language::Cypher5),
            "25" => Ok(Language::Cypher25),
            _ => Err("the version of Cypher must be 5 or 25"),
        }
    }
}
