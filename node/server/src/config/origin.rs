//! The origin of a web page, as `bolt.allowed_origins` names it.

/// As a browser sends it: in lower case, without a default port and without a slash behind. None where the text is no origin.
pub fn canonical(typed: &str) -> Option<String> {
    let typed = typed.trim().to_ascii_lowercase();
    let (scheme, authority) = typed.strip_suffix('/').unwrap_or(&typed).split_once("://")?;
    let default_port = match scheme {
        "http" => ":80",
        "https" => ":443",
        _ => return None,
    };
    let is_plain = |c: char| c.is_ascii_alphanumeric() || "-._:[]".contains(c);
    let authority = authority.strip_suffix(default_port).unwrap_or(authority);
    (!authority.is_empty() && authority.chars().all(is_plain)).then(|| format!("{scheme}://{authority}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_origin_is_a_scheme_a_host_and_a_port() {
        assert_eq!(canonical(" HTTPS://App.example:443/").unwrap(), "https://app.example");
        assert_eq!(canonical("http://[::1]:8080").unwrap(), "http://[::1]:8080");
        for text in [
            "*",
            "null",
            "a.example",
            "http://",
            "http://*.example",
            "http://a/b",
            "file://a",
            "http://a,b",
        ] {
            assert_eq!(canonical(text), None, "{text}");
        }
    }
}
