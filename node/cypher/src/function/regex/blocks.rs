//! The blocks of Unicode, which a pattern names as in `\p{InGreek}`.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use unicode_blocks::{UnicodeBlock, find_unicode_block};

/// Each block begins at a multiple of this number.
const ALIGNMENT: usize = 16;
/// Java also has these older names.
const ALIASES: [(&str, &str); 3] = [
    ("greek", "greekandcoptic"),
    ("cyrillicsupplementary", "cyrillicsupplement"),
    ("combiningmarksforsymbols", "combiningdiacriticalmarksforsymbols"),
];
/// No string has a character of these blocks.
const SURROGATES: [&str; 3] = ["highsurrogates", "highprivateusesurrogates", "lowsurrogates"];

static BLOCKS: LazyLock<BTreeMap<String, UnicodeBlock>> = LazyLock::new(|| {
    let starts = ('\0'..=char::MAX).step_by(ALIGNMENT);
    let blocks = starts.filter_map(|start| find_unicode_block(start).filter(|block| block.start() == u32::from(start)));
    blocks.map(|block| (normalized(block.name()), block)).collect()
});

/// Returns the class of a block's characters.
pub fn class_of(name: &str) -> Option<String> {
    let name = normalized(name);
    if SURROGATES.contains(&name.as_str()) {
        return Some(r"[^\s\S]".to_owned());
    }
    let alias = ALIASES.iter().find(|(alias, _)| *alias == name);
    let block = BLOCKS.get(alias.map_or(name.as_str(), |(_, name)| name))?;
    Some(format!(r"[\x{{{:X}}}-\x{{{:X}}}]", block.start(), block.end()))
}

/// Case, spaces, hyphens and underscores do not matter in a name.
fn normalized(name: &str) -> String {
    name.replace([' ', '-', '_'], "").to_ascii_lowercase()
}
