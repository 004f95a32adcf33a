//! Recognises the format of a file by its beginning.

use std::io::{self, Read};
use std::path::Path;
use std::sync::{Arc, LazyLock};

use encoding_rs::{Encoding, UTF_8};
use regex::bytes::Regex;

use super::error::{LayoutError, LoadError};
use super::files;
use super::input::Input;
use super::pattern;
use super::records::RecordSyntax;

/// Comments and a document type may come before the first element of XML.
const TEXT_BYTES: u64 = 16 << 10;
/// The offset of the magic field in the header of a tar archive.
const TAR_MARK_AT: usize = 257;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum FileKind {
    Csv,
    Parquet,
    ApocJson,
    /// A table of JSON objects, in lines or in an array.
    Json(RecordSyntax),
    /// A JSON object with lists of nodes and of links, as NetworkX and D3 have it.
    NodeLink,
    /// The JSON Lines of `kotoba export`.
    Exported,
    /// This has the encoding that the file declares.
    GraphMl(Option<&'static Encoding>),
}

/// Fails for the formats that are known, but cannot be loaded.
pub(super) fn recognise(input: &Input, encoding: Option<&'static Encoding>) -> Result<FileKind, LoadError> {
    static XML: LazyLock<Regex> = LazyLock::new(|| pattern(r"^\s*<(\?xml|!--|!DOCTYPE|(\w+:)?graphml)"));
    static GRAPHML: LazyLock<Regex> = LazyLock::new(|| pattern(r"<(\w+:)?graphml[\s>]"));
    static DECLARED: LazyLock<Regex> = LazyLock::new(|| pattern(r#"^<\?xml[^>]*encoding=["']([\w-]+)"#));
    static JSON: LazyLock<Regex> = LazyLock::new(|| pattern(r#"^\s*(\[\s*)?\{\s*"[^"]*"\s*:"#));
    static APOC: LazyLock<Regex> =
        LazyLock::new(|| pattern(r#""type"\s*:\s*"(node|relationship)"|^\s*\{\s*"nodes"\s*:\s*(\[\s*\]|\{\s*\})"#));
    static EXPORTED: LazyLock<Regex> =
        LazyLock::new(|| pattern(r#"^\{"cid":"\w+","id":\d+,("labels":\[.*\],)?"properties":\{"#));
    static JSON_LINE: LazyLock<Regex> = LazyLock::new(|| pattern(r"^\s*\{(?-u:[^\n])*(\}\s*\n|$)"));
    static NODE_LINK: LazyLock<Regex> = LazyLock::new(|| pattern(r#""(nodes|links|edges)"\s*:\s*\[\s*\{"#));
    static PLAIN_NODES: LazyLock<Regex> =
        LazyLock::new(|| pattern(r#"^\s*\{\s*"nodes"\s*:\s*\[\s*[-\d"][^\]]*\]\s*,\s*"(links|edges)"\s*:\s*\["#));
    static NETWORKX: LazyLock<Regex> = LazyLock::new(|| pattern(r#"^\s*\{\s*"directed"\s*:\s*\w+,\s*"multigraph""#));
    static SECOND_LINE: LazyLock<Regex> = LazyLock::new(|| pattern(r"\}\s*[\r\n]\s*\{"));
    static OTHER_ARRAY: LazyLock<Regex> = LazyLock::new(|| pattern(r#"^\s*\[\s*(\[\s*[-\d"]|\]\s*$)"#));
    // In UTF-16, the end of the first line has a zero byte even if no other character has.
    static BINARY: LazyLock<Regex> = LazyLock::new(|| pattern(r"(?-u)^[^\n]*\n?\x00"));
    static CYPHER: LazyLock<Regex> = LazyLock::new(|| {
        pattern(
            r"^(\s*//.*\n|\s*/\*(?s:.*?)\*/)*\s*(:begin\s|BEGIN\r?\n|(CREATE|UNWIND|MERGE) ([A-Z(\[].*[({]|\(\w*:))",
        )
    });
    static GML: LazyLock<Regex> = LazyLock::new(|| pattern(r"^((Creator|Version|#).*\n|\s)*graph\s*\["));
    static PAJEK: LazyLock<Regex> = LazyLock::new(|| pattern(r"^(%.*\n|\s)*\*(?i:vertices|network)\s"));

    let beginning = |reader: &mut dyn Read, bytes| -> io::Result<Vec<u8>> {
        let mut beginning = Vec::new();
        reader.take(bytes).read_to_end(&mut beginning)?;
        Ok(beginning)
    };
    let magic = beginning(&mut input.file()?, 8).map_err(|error| input.unreadable(error))?;
    if magic.starts_with(b"PAR1\x15") {
        return Ok(FileKind::Parquet);
    }
    if magic.starts_with(b"ARROW1\0") || magic.starts_with(b"FEA1\0") || magic.starts_with(b"\xff\xff\xff\xff") {
        return Err(input.misunderstood(LayoutError::Unsupported("Arrow or Feather", "Parquet")));
    }
    if is_dump(&input.path, &magic) {
        return Err(input.misunderstood(LayoutError::Dump));
    }
    let text = beginning(&mut input.text(encoding, &Arc::default())?, TEXT_BYTES);
    let text = text.map_err(|error| input.unreadable(error))?;
    let refuse = |problem| Err(input.misunderstood(problem));
    let has_one_object = !SECOND_LINE.is_match(&text) && !files::is_json_lines(&input.path);
    if text.get(TAR_MARK_AT..).is_some_and(|rest| rest.starts_with(b"ustar")) && text.contains(&0) {
        refuse(LayoutError::Tar)
    } else if BINARY.is_match(&text) && encoding != Some(UTF_8) {
        refuse(LayoutError::Binary)
    } else if files::is_csv(&input.path) {
        // The first field of a table without a header may hold any text.
        Ok(FileKind::Csv)
    } else if XML.is_match(&text) && GRAPHML.is_match(&text) {
        let declared = DECLARED
            .captures(&text)
            .and_then(|found| Encoding::for_label(&found[1]));
        // A declaration of UTF-16 that could be read without a decoder has outlived a conversion.
        Ok(FileKind::GraphMl(
            declared.filter(|declared| declared.is_ascii_compatible()),
        ))
    } else if XML.is_match(&text) {
        refuse(LayoutError::OtherXml)
    } else if EXPORTED.is_match(&text) {
        Ok(FileKind::Exported)
    } else if NETWORKX.is_match(&text) {
        Ok(FileKind::NodeLink)
    } else if JSON.is_match(&text) && APOC.is_match(&text) {
        Ok(FileKind::ApocJson)
    } else if JSON.is_match(&text) && text.trim_ascii_start().starts_with(b"[") {
        Ok(FileKind::Json(RecordSyntax::JsonArray))
    } else if JSON.is_match(&text) && NODE_LINK.is_match(&text) && has_one_object {
        Ok(FileKind::NodeLink)
    } else if PLAIN_NODES.is_match(&text) && has_one_object {
        refuse(LayoutError::Unsupported(
            "node-link JSON whose nodes are plain values instead of objects",
            r#"nodes such as {"id": "a"}, and links such as {"source": "a", "target": "b"}"#,
        ))
    } else if JSON.is_match(&text) && JSON_LINE.is_match(&text) {
        Ok(FileKind::Json(RecordSyntax::JsonLines))
    } else if GML.is_match(&text) {
        refuse(LayoutError::Unsupported("GML", "GraphML"))
    } else if PAJEK.is_match(&text) {
        refuse(LayoutError::Unsupported("a network of Pajek", "GraphML"))
    } else if JSON.is_match(&text) || OTHER_ARRAY.is_match(&text) {
        refuse(LayoutError::OtherJson)
    } else if CYPHER.is_match(&text) {
        refuse(LayoutError::Script)
    } else {
        Ok(FileKind::Csv)
    }
}

/// Fails if a file that follows a text file is not text. Its first row may look like any other format.
pub(super) fn check_later_file(input: &Input, encoding: Option<&'static Encoding>) -> Result<(), LoadError> {
    match recognise(input, encoding) {
        Ok(FileKind::Parquet) => Err(input.misunderstood(LayoutError::HeaderForParquet)),
        Err(LoadError::Layout { problem, .. }) if problem == LayoutError::Binary => Err(input.misunderstood(problem)),
        _ => Ok(()),
    }
}

/// Returns whether a file that begins with these bytes is a dump or a backup of Neo4j.
pub(crate) fn is_dump(path: &Path, magic: &[u8]) -> bool {
    match magic {
        [b'B' | b'D', b'G' | b'Z', b'V', b'0'..=b'9', 0..=8 | 0x1f | 0x28, ..] => true,
        // The dumps of Neo4j 4 are zstd or gzip archives without a mark of their own.
        [0x28, 0xb5, 0x2f, 0xfd, ..] | [0x1f, 0x8b, ..] => path
            .extension()
            .is_some_and(|ending| ending == "dump" || ending == "backup"),
        _ => false,
    }
}
