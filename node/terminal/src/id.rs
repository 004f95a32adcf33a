//! Ids of nodes and edges as people and scripts see them: short, because jq and JavaScript round longer numbers to the id of
//! another entity. Messages to and from members hold the id itself.

use kotoba_graph::id::{EntityId, ParseEntityIdError};
use kotoba_proto::ClusterError;

/// The words that stand before an id in the messages of members.
const KINDS: [&str; 3] = ["node ", "edge ", "entity "];

/// Reads an argument: a short id, or an id as earlier versions printed it.
pub fn parse(text: &str) -> Result<u64, ParseEntityIdError> {
    let number = text.parse().map_err(|_| ParseEntityIdError)?;
    EntityId::from_short(number)
        .map(EntityId::number)
        .ok_or(ParseEntityIdError)
}

/// What to print for an id.
pub fn short(id: u64) -> u64 {
    EntityId::from_number(id).map_or(id, EntityId::to_short)
}

/// What a member answered, with the ids in it as they are printed elsewhere.
pub fn shorten_in(error: &ClusterError) -> String {
    shortened(&error.to_string())
}

fn shortened(message: &str) -> String {
    let mut shortened = String::with_capacity(message.len());
    let mut rest = message;
    while let Some(at) = KINDS
        .iter()
        .filter_map(|kind| Some(rest.find(kind)? + kind.len()))
        .min()
    {
        let (before, from_id) = rest.split_at(at);
        let digits = from_id.bytes().take_while(u8::is_ascii_digit).count();
        let (id, after) = from_id.split_at(digits);
        shortened.push_str(before);
        match parse(id) {
            Ok(id) => shortened.push_str(&short(id).to_string()),
            Err(ParseEntityIdError) => shortened.push_str(id),
        }
        rest = after;
    }
    shortened + rest
}

#[cfg(test)]
mod tests {
    use super::*;

    const SHORT: u64 = 1_125_899_906_848_398;

    #[test]
    fn either_form_of_an_id_is_read() {
        let id = parse(&SHORT.to_string()).unwrap();
        assert_ne!(id, SHORT);
        assert_eq!(parse(&id.to_string()), Ok(id));
        assert_eq!(short(id), SHORT);
        for text in ["x", "-1", "9223372036854775808", "1.5"] {
            assert_eq!(parse(text), Err(ParseEntityIdError), "{text}");
        }
    }

    #[test]
    fn messages_name_entities_by_their_short_ids() {
        let id = parse(&SHORT.to_string()).unwrap();
        let message = format!("operation {id}: node {id} has edges; node x, edge {id}, entity {SHORT}, node ");
        assert_eq!(
            shortened(&message),
            format!("operation {id}: node {SHORT} has edges; node x, edge {SHORT}, entity {SHORT}, node ")
        );
    }
}
