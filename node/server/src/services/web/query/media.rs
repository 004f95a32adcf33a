//! The media types of the Query API, and the choice among them by the headers `Accept` and `Content-Type`.

use std::cmp::Reverse;

use super::json::Format;

/// A media type that the API offers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Media {
    pub name: &'static str,
    pub format: Format,
    /// The answer is a series of events, one on each line.
    pub has_lines: bool,
}

const OFFERED: [Media; 9] = [
    Media::PLAIN,
    Media::object("application/vnd.neo4j.query", Format::Typed),
    Media::object("application/vnd.neo4j.query.v1.0", Format::Typed),
    Media::object("application/vnd.neo4j.query.v1.1", Format::TypedWithVectors),
    Media::object("application/vnd.neo4j.query.v1.2", Format::TypedWithUuids),
    Media::lines("application/jsonl", Format::Plain),
    Media::lines("application/vnd.neo4j.query.v1.0+jsonl", Format::Typed),
    Media::lines("application/vnd.neo4j.query.v1.1+jsonl", Format::TypedWithVectors),
    Media::lines("application/vnd.neo4j.query.v1.2+jsonl", Format::TypedWithUuids),
];

impl Media {
    pub const PLAIN: Media = Media::object("application/json", Format::Plain);

    const fn object(name: &'static str, format: Format) -> Self {
        Media {
            name,
            format,
            has_lines: false,
        }
    }

    const fn lines(name: &'static str, format: Format) -> Self {
        Media {
            name,
            format,
            has_lines: true,
        }
    }

    /// Chooses the type that an `Accept` header prefers. Among equals, the richest format wins, and then the first that is named.
    ///
    /// Returns none if the header asks only for versions that are not offered. A header that asks for nothing of the API gets
    /// plain JSON.
    pub fn accepted_by(header: &str) -> Option<Self> {
        let header = header.to_ascii_lowercase();
        let offers = header.split(',').enumerate().filter_map(|(position, range)| {
            let mut parts = range.split(';').map(str::trim);
            let name = parts.next()?;
            let is_wildcard = matches!(name, "application/*" | "*/*");
            let media = if is_wildcard { Media::PLAIN } else { Media::named(name)? };
            let quality = parts
                .find_map(|part| part.strip_prefix("q=")?.parse::<f32>().ok())
                .unwrap_or(1.0);
            let rank = (
                (quality * 1_000.0) as u32,
                media.format,
                !is_wildcard,
                Reverse(position),
            );
            (quality > 0.0).then_some((rank, media))
        });
        let preferred = offers.max_by_key(|(rank, _)| *rank).map(|(_, media)| media);
        let asks_for_api = header.contains("vnd.neo4j.query") || header.contains("jsonl");
        preferred.or((!asks_for_api).then_some(Media::PLAIN))
    }

    /// Returns the format of a body with this `Content-Type`.
    pub fn format_of_body(header: &str) -> Option<Format> {
        let media = Media::named(header.split([';', ',']).next()?.trim())?;
        (!media.has_lines).then_some(media.format)
    }

    fn named(name: &str) -> Option<Self> {
        OFFERED.into_iter().find(|media| media.name.eq_ignore_ascii_case(name))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_preferred_type_that_is_offered_is_chosen() {
        for (header, expected) in [
            ("", Some("application/json")),
            ("application/json, application/jsonl", Some("application/json")),
            ("application/jsonl, application/json", Some("application/jsonl")),
            ("*/*, application/jsonl", Some("application/jsonl")),
            ("application/jsonl;q=0.5, */*", Some("application/json")),
            (
                "application/vnd.neo4j.query.v1.9, application/json",
                Some("application/json"),
            ),
            ("application/vnd.neo4j.query.v1.9", None),
            ("application/vnd.neo4j.query+jsonl", None),
        ] {
            assert_eq!(Media::accepted_by(header).map(|media| media.name), expected, "{header}");
        }
    }
}
