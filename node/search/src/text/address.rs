//! Finds URLs and addresses of email in a text, by the syntax of RFC 3986 and RFC 5322.
//!
//! Unless a scheme comes before it, the name of a host must end with a top-level domain that IANA lists.

use std::ops::Range;
use std::sync::LazyLock;

use unicode_segmentation::UnicodeSegmentation;

use super::analyzer::MAX_WORD_CHARACTERS;
use super::longest_match::LongestMatch;

const MAIL_SCHEME: &str = "mailto";
/// No top-level domain is longer.
const MAX_LABEL_BYTES: usize = 63;

static GRAMMAR: LazyLock<Grammar> = LazyLock::new(Grammar::new);

struct Grammar {
    url_with_scheme: LongestMatch,
    /// The part of an address of email up to its `@`.
    mailbox: LongestMatch,
    host_name: LongestMatch,
    ip_address: LongestMatch,
    /// An IP address in brackets, which can follow a mailbox.
    address_literal: LongestMatch,
    /// The port, path, query and fragment of a URL.
    after_host: LongestMatch,
}

/// Returns the place of the first address. It begins where a word could begin, and is at least as long as that word.
pub(super) fn find(text: &str) -> Option<Range<usize>> {
    for (start, word) in text.split_word_bound_indices() {
        let rest = &text.as_bytes()[start..];
        let window = &rest[..rest.len().min(MAX_WORD_CHARACTERS)];
        if let Some((scheme, [b':', address @ ..])) = window.split_at_checked(MAIL_SCHEME.len())
            && scheme.eq_ignore_ascii_case(MAIL_SCHEME.as_bytes())
            && let Some(length) = GRAMMAR.email(address)
        {
            let start = start + MAIL_SCHEME.len() + 1;
            return Some(start..start + length);
        }
        let lengths = [
            GRAMMAR.url_with_scheme.length(window),
            GRAMMAR.url_without_scheme(window),
            GRAMMAR.email(window),
        ];
        if let Some(length) = lengths.into_iter().flatten().max()
            && length >= word.len()
        {
            return Some(start..start + length);
        }
    }
    None
}

impl Grammar {
    fn new() -> Self {
        let character = |others: &str| format!("([-._~a-z0-9{others}]|%[0-9a-f]{{2}})");
        let label = "[a-z0-9]([-a-z0-9]*[a-z0-9])?";
        let name = format!(r"{label}(\.{label})*");
        let octet = "(0?0?[0-9]|0?[1-9][0-9]|1[0-9][0-9]|2[0-4][0-9]|25[0-5])";
        let ipv4 = format!(r"{octet}(\.{octet}){{3}}");
        let ipv6 = "[0-9a-f]*:[0-9a-f]*:[0-9a-f:.]*";
        let host = format!(r"({name}|\[{ipv6}\])");
        let in_login = character("!$&'()*+,;=");
        let login = format!("({in_login}*(:{in_login}*)?@)?");
        let port = "(:[0-9]{1,5})?";
        let in_query = character("!$&'()*+,;=:@/?");
        let fragment = format!("(#{in_query}*)?");
        let after_host = format!(r"{port}(/{}*)?(\?{in_query}*)?{fragment}", character(";:@&=/"));
        let file_path = format!("/{}*", character("?:@&=/"));
        let urls = [
            format!("https?://{login}{host}{after_host}"),
            format!("ftp://{login}{host}{port}{file_path}(;type=[aid])?{fragment}"),
            format!("file://{host}?{file_path}{fragment}"),
        ];
        let atom = r"[-a-z0-9!#$%&'*+,./=?^_`{|}~]+";
        let quoted = r#""([\x01-\x08\x0b\x0c\x0e-\x21\x23-\x5b\x5d-\x7e]|\\[\x00-\x7f])*""#;
        Grammar {
            url_with_scheme: LongestMatch::new(&urls.join("|")),
            mailbox: LongestMatch::new(&format!(r"({atom}|{quoted})(\.({atom}|{quoted}))*@")),
            host_name: LongestMatch::new(&name),
            ip_address: LongestMatch::new(&format!(r"{ipv4}|\[{ipv6}\]")),
            address_literal: LongestMatch::new(&format!(r"\[({ipv4}|(ipv6:)?{ipv6})\]")),
            after_host: LongestMatch::new(&after_host),
        }
    }

    fn email(&self, text: &[u8]) -> Option<usize> {
        let mailbox = self.mailbox.length(text)?;
        let host = &text[mailbox..];
        Some(mailbox + self.domain(host).or_else(|| self.address_literal.length(host))?)
    }

    fn url_without_scheme(&self, text: &[u8]) -> Option<usize> {
        let host = self.domain(text).max(self.ip_address.length(text))?;
        let continues_word = |byte: &u8| byte.is_ascii_alphanumeric() || b"-_".contains(byte);
        if !text.get(host).is_some_and(continues_word) {
            return Some(host + self.after_host.length(&text[host..])?);
        }
        // A dot that another word follows is not part of the domain.
        (text[host - 1] == b'.').then_some(host - 1)
    }

    /// Returns the length of the longest beginning that ends with a top-level domain.
    ///
    /// As in Neo4j, it includes a following dot, and it can end within a label.
    fn domain(&self, text: &[u8]) -> Option<usize> {
        let name = str::from_utf8(&text[..self.host_name.length(text)?]).ok()?;
        let end = name.rmatch_indices('.').find_map(|(dot, _)| {
            let label = name[dot + 1..].split('.').next()?;
            let mut lengths = (2..=label.len().min(MAX_LABEL_BYTES)).rev();
            let length = lengths.find(|length| tld::exist_case_insensitive(&label[..*length]))?;
            Some(dot + 1 + length)
        })?;
        Some(end + usize::from(text.get(end) == Some(&b'.')))
    }
}
