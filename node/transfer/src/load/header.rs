//! Headers as neo4j-admin writes them: `name:type`, with `:ID(space)`, `:LABEL`, `:START_ID(space)`, `:END_ID(space)`, `:TYPE`
//! and `:IGNORE` as roles, in any case. <https://neo4j.com/docs/operations-manual/current/import/>

use csv::StringRecord;
use kotoba_proto::value::ValueType;

use super::dialect::parse_separator;
use super::error::LayoutError;
use super::field::options::{cut_brackets, split_options};
use super::field::{Defaults, TaggedType, Zone};
use super::layout::{Column, EdgeLayout, End, LabelColumn, Layout, NodeLayout, Shared};
use super::neptune;

pub(crate) const ARRAY_DELIMITER: &str = "array-delimiter";

/// What one column of a header is.
#[derive(Clone, Debug, PartialEq)]
enum Role {
    /// This has the id space, and the key and the type of the property that stores the id.
    Id(String, Option<String>, Option<ValueType>),
    Label,
    /// The ends have their id spaces.
    Start(String),
    End(String),
    Type,
    Ignore,
    /// As behind a delimiter at the end of each line: it has to be empty.
    Unnamed,
    Property(String, (ValueType, Defaults)),
}

/// Reads the header of a file of nodes, whose nodes all get `labels`.
pub(super) fn nodes(
    header: &StringRecord,
    mut labels: Vec<String>,
    id_type: Option<&ValueType>,
) -> Result<NodeLayout, LayoutError> {
    let roles = roles(header)?;
    is_of_nodes(header, &roles)?;
    let id = id_columns(&roles, |role| matches!(role, Role::Id(..)))?;
    let misplaced = |role: &Role| matches!(role, Role::Start(..) | Role::End(..) | Role::Type);
    if let Some(index) = roles.iter().position(misplaced) {
        return Err(column_error(
            &header[index],
            "belongs to relationships, but the file holds nodes",
        ));
    }
    let label_columns = positions(&roles, |role| *role == Role::Label).map(LabelColumn::new);
    if labels.is_empty() && !roles.contains(&Role::Label) && is_gremlin(header) {
        labels.push(neptune::DEFAULT_LABEL.to_owned());
    }
    Ok(NodeLayout {
        id: id.columns,
        space: id.space,
        labels,
        label_columns: label_columns.collect(),
        shared: shared(header, &roles, id_type)?,
    })
}

/// Without an :ID anything may stand in the first line: what cannot be meant as names is refused.
fn is_of_nodes(header: &StringRecord, roles: &[Role]) -> Result<(), LayoutError> {
    if header.iter().any(|column| column == "_start") && header.iter().any(|column| column == "_end") {
        return Err(LayoutError::BothKinds);
    }
    let is_typed = header.iter().any(|column| column.contains(':'));
    match roles.first() {
        Some(Role::Property(key, _)) if !is_typed && is_value(key) => Err(LayoutError::no_header(header)),
        _ => Ok(()),
    }
}

/// Numbers and dates are values, and names of columns only behind others, as in `country,2010,2011`.
pub(super) fn is_value(text: &str) -> bool {
    let types = [
        ValueType::Float,
        ValueType::Date,
        ValueType::DateTime,
        ValueType::LocalDateTime,
    ];
    // `nan` and `inf` would be numbers, too.
    let begins = text.starts_with(|first: char| first.is_ascii_digit() || matches!(first, '-' | '+' | '.'));
    begins && types.iter().any(|value_type| value_type.parse(text, ';').is_ok())
}

/// Reads the header of a file of relationships, which have `default_type` where a row names none.
pub(super) fn edges(header: &StringRecord, default_type: Option<String>) -> Result<EdgeLayout, LayoutError> {
    let roles = roles(header)?;
    let misplaced = |role: &Role| matches!(role, Role::Id(..) | Role::Label);
    if let Some(index) = roles.iter().position(misplaced) {
        return Err(column_error(
            &header[index],
            "belongs to nodes, but the file holds relationships",
        ));
    }
    let end = |wanted: fn(&Role) -> bool, role| {
        let end = id_columns(&roles, wanted)?;
        let is_present = !end.columns.is_empty();
        is_present.then_some(end).ok_or(LayoutError::Missing { role })
    };
    let start = end(|role| matches!(role, Role::Start(..)), ":START_ID")?;
    let end = end(|role| matches!(role, Role::End(..)), ":END_ID")?;
    let mut type_columns = positions(&roles, |role| *role == Role::Type);
    let (type_column, None) = (type_columns.next(), type_columns.next()) else {
        return Err(LayoutError::Twice { role: ":TYPE" });
    };
    let has_neptune_type = type_column.is_none() && is_gremlin(header);
    let default_type = default_type.or_else(|| has_neptune_type.then(|| neptune::DEFAULT_TYPE.to_owned()));
    if type_column.is_none() && default_type.is_none() {
        return Err(LayoutError::NoType);
    }
    Ok(EdgeLayout {
        start,
        end,
        type_column,
        default_type,
        shared: shared(header, &roles, None)?,
    })
}

/// Reads the header of a file of which only the header says what it holds.
pub(super) fn either(header: &StringRecord, id_type: Option<&ValueType>) -> Result<Layout, LayoutError> {
    let roles = roles(header)?;
    let has = |wanted: fn(&Role) -> bool| roles.iter().any(wanted);
    if has(|role| matches!(role, Role::Start(..) | Role::End(..))) {
        return edges(header, None).map(Layout::Edges);
    }
    if has(|role| matches!(role, Role::Id(..))) {
        nodes(header, Vec::new(), id_type).map(Layout::Nodes)
    } else {
        Err(LayoutError::Unclear)
    }
}

/// Returns whether a column of a header has the role of an id or of an end.
pub(super) fn has_ids(header: &StringRecord) -> bool {
    header
        .iter()
        .any(|column| is_id(column) || column == "~id" || column == "~from")
}

fn is_id(column: &str) -> bool {
    match role(column) {
        Ok(role) => matches!(role, Role::Id(..) | Role::Start(..) | Role::End(..)),
        // An id with a wrong option is reported as such.
        Err(_) => column.to_ascii_uppercase().contains(":ID"),
    }
}

/// Returns whether a header is in the Gremlin format of Amazon Neptune.
pub(super) fn is_gremlin(header: &StringRecord) -> bool {
    header.iter().any(|column| ["~id", "~from", "~label"].contains(&column)) && !header.iter().any(is_id)
}

/// Returns whether a column of a header has a role such as `TYPE`.
pub(super) fn has_role(header: &StringRecord, role: &str) -> bool {
    let mut kinds = header.iter().filter_map(|column| column.rsplit_once(':'));
    kinds.any(|(_, kind)| kind.eq_ignore_ascii_case(role))
}

/// Returns whether a column can be read as a role or a property.
pub(super) fn is_understood(column: &str) -> bool {
    role(column).is_ok()
}

fn roles(header: &StringRecord) -> Result<Vec<Role>, LayoutError> {
    let translated = is_gremlin(header).then(|| neptune::translated(header));
    let columns = translated.as_ref().unwrap_or(header);
    let mut roles = columns.iter().map(role).collect::<Result<Vec<_>, _>>()?;
    // In Neptune's openCypher format, a relationship has an id too. As for a node, it is stored if its column has a name.
    let is_of_edges = roles.iter().any(|role| matches!(role, Role::Start(..)));
    let is_open_cypher = is_of_edges && roles.iter().any(|role| matches!(role, Role::Id(..)));
    for role in &mut roles {
        match role {
            Role::Id(_, key, value_type) if is_open_cypher => {
                let column_type = (value_type.take().unwrap_or(ValueType::String), Defaults::default());
                *role = key.take().map_or(Role::Ignore, |key| Role::Property(key, column_type));
            }
            Role::Property(_, (_, defaults)) => defaults.is_neptune = translated.is_some() || is_open_cypher,
            _ => {}
        }
    }
    Ok(roles)
}

/// Returns the property that a column describes, if the column has the form `name:type` and the type is known.
pub(super) fn typed_property(index: usize, column: &str) -> Option<Column> {
    match role(column).ok()? {
        Role::Property(key, column_type) if key != column.trim() => Some(Column::new(index, &key, column_type)),
        _ => None,
    }
}

/// Reads `name:kind(space){options}`. Without a kind all of it is the name, brackets included.
fn role(column: &str) -> Result<Role, LayoutError> {
    let (rest, options) = cut_brackets(column, '{', '}');
    let (rest, space) = cut_brackets(rest, '(', ')');
    let (name, kind) = rest.rsplit_once(':').unwrap_or((column, ""));
    let (name, kind, space) = (name.trim(), kind.trim(), space.to_owned());
    let key = (!name.is_empty()).then(|| name.to_owned());
    let property = |text: &str| column_type(column, text).map(|own| Role::Property(name.to_owned(), own));
    let role = match kind.to_ascii_uppercase().as_str() {
        "ID" => Role::Id(space, key, id_type(column, options)?),
        "START_ID" => Role::Start(space),
        "END_ID" => Role::End(space),
        "LABEL" => Role::Label,
        "TYPE" => Role::Type,
        "IGNORE" => Role::Ignore,
        "" if name.is_empty() => Role::Unnamed,
        _ if name.is_empty() => return Err(column_error(column, "a property needs a name")),
        "" => property("string")?,
        // Neptune's openCypher format has this name too.
        "LOCALDATE" => property("date")?,
        // The type of an end means nothing: `:START_ID:int`.
        _ if [":START_ID", ":END_ID"]
            .iter()
            .any(|end| cut_brackets(name, '(', ')').0.ends_with(end)) =>
        {
            role(name)?
        }
        _ if let Err(unknown) = kind.parse::<ValueType>()
            && TaggedType::named(&format!("{kind}{{{options}}}")).is_none() =>
        {
            let advice = format!(
                "if the colon is part of the name, write {column}:string; if the line is a title, use --skip-lines"
            );
            return Err(column_error(column, &format!("{unknown}; {advice}")));
        }
        _ => property(&format!("{kind}{{{options}}}"))?,
    };
    Ok(role)
}

/// Reads a type with its options: `int`, `datetime{timezone:Europe/Paris}`, `point{crs:WGS-84}`.
pub(super) fn column_type(column: &str, text: &str) -> Result<(ValueType, Defaults), LayoutError> {
    let mut defaults = Defaults::default();
    if let Some(named) = TaggedType::named(text) {
        defaults.tagged = Some(named.map_err(|problem| column_error(column, problem))?);
        return Ok((ValueType::Json, defaults));
    }
    let (name, options) = cut_brackets(text, '{', '}');
    let value_type = name
        .trim()
        .parse::<ValueType>()
        .map_err(|error| column_error(column, &error.to_string()))?;
    let element = match &value_type {
        ValueType::List(element) => element,
        scalar => scalar,
    };
    for (option, value) in split_options(options) {
        let is_system = |more| {
            ValueType::Point
                .parse(&format!("{{x:0,y:0{more},crs:{value}}}"), ';')
                .is_ok()
        };
        match (element, option.as_str(), value.parse::<Zone>()) {
            (ValueType::Time, "timezone", Ok(Zone::Named(_))) => {
                return Err(column_error(
                    column,
                    "a time without a date needs an offset such as +02:00",
                ));
            }
            (ValueType::Time | ValueType::DateTime, "timezone", zone) => {
                defaults.zone = Some(zone.map_err(|problem| column_error(column, &problem))?);
            }
            (ValueType::Point, "crs", _) if is_system("") || is_system(",z:0") => defaults.crs = Some(value.to_owned()),
            (ValueType::Json, "typed", _) if value == "true" => defaults.is_typed = true,
            (_, "verbatim", _) if value == "true" => defaults.is_verbatim = true,
            (ValueType::String, "brackets", _) if value == "true" && value_type != ValueType::String => {
                defaults.has_brackets = true;
            }
            _ => return Err(unknown_option(column, &option, value)),
        }
    }
    if defaults.has_brackets && defaults.is_verbatim {
        return Err(column_error(column, "give either brackets:true or verbatim:true"));
    }
    match (name.trim(), &value_type) {
        ("byte[]", _) if defaults.is_verbatim => Ok((ValueType::Bytes, defaults)),
        (_, ValueType::String | ValueType::List(_)) => Ok((value_type, defaults)),
        _ if defaults.is_verbatim => Err(unknown_option(column, "verbatim", "true")),
        _ => Ok((value_type, defaults)),
    }
}

/// Returns the delimiter of lists that the first column names, as in `:ID{array-delimiter:U+001F}`.
pub(super) fn array_delimiter(header: &StringRecord) -> Result<Option<char>, LayoutError> {
    let column = header.get(0).unwrap_or_default();
    let mut options = split_options(cut_brackets(column, '{', '}').1);
    let named = options.find(|(option, _)| option == ARRAY_DELIMITER);
    let parsed = named.map(|(_, value)| parse_separator(value)).transpose();
    parsed.map_err(|problem| column_error(column, &problem))
}

fn id_type(column: &str, options: &str) -> Result<Option<ValueType>, LayoutError> {
    let mut id_type = None;
    for (option, value) in split_options(options) {
        match option.as_str() {
            "id-type" if TaggedType::named(value).is_some() => {
                return Err(column_error(column, "an id cannot have this type: use id-type:string"));
            }
            "id-type" => id_type = Some(column_type(column, value)?.0),
            // It tells neo4j-admin which constraint has the ids, and labels no node.
            "label" | ARRAY_DELIMITER => {}
            _ => return Err(unknown_option(column, &option, value)),
        }
    }
    Ok(id_type)
}

fn unknown_option(column: &str, option: &str, value: &str) -> LayoutError {
    let known = "the options are id-type and label for :ID, timezone for a time or datetime, typed:true for json, \
                 verbatim:true for a string or a list, brackets:true for string[], and crs for a point (WGS-84, \
                 WGS-84-3D, cartesian or cartesian-3D)";
    column_error(column, &format!("{option}:{value} is not understood; {known}"))
}

fn shared(header: &StringRecord, roles: &[Role], id_type: Option<&ValueType>) -> Result<Shared, LayoutError> {
    let column = |(index, role): (usize, &Role)| match role {
        Role::Property(key, column_type) => Some(Column::new(index, key, column_type.clone())),
        Role::Id(_, key, own_type) => {
            let value_type = own_type.as_ref().or(id_type).cloned().unwrap_or(ValueType::String);
            Some(Column::new(index, key.as_ref()?, (value_type, Defaults::default())))
        }
        Role::Label | Role::Start(_) | Role::End(_) | Role::Type | Role::Ignore | Role::Unnamed => None,
    };
    let properties = roles.iter().enumerate().filter_map(column).collect();
    let unnamed = positions(roles, |role| *role == Role::Unnamed).collect();
    Shared::new(header.len(), properties, unnamed)
}

fn positions(roles: &[Role], is_wanted: fn(&Role) -> bool) -> impl Iterator<Item = usize> {
    (0..roles.len()).filter(move |index| is_wanted(&roles[*index]))
}

/// The columns of a role, whose texts together are one id.
fn id_columns(roles: &[Role], is_wanted: fn(&Role) -> bool) -> Result<End, LayoutError> {
    let mut spaces = positions(roles, is_wanted).map(|index| match &roles[index] {
        Role::Id(space, ..) | Role::Start(space) | Role::End(space) => space.as_str(),
        Role::Label | Role::Type | Role::Ignore | Role::Unnamed | Role::Property(..) => "",
    });
    let space = spaces.next().unwrap_or_default();
    if spaces.any(|other| other != space) {
        let role = "parts of one id, but name different id spaces";
        return Err(LayoutError::Twice { role });
    }
    Ok(End::new(positions(roles, is_wanted).collect(), space, ""))
}

fn column_error(column: &str, problem: &str) -> LayoutError {
    LayoutError::Column {
        column: column.to_owned(),
        problem: problem.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn header(text: &str) -> StringRecord {
        StringRecord::from(text.split(',').collect::<Vec<_>>())
    }

    #[test]
    fn a_first_line_of_values_is_no_header() {
        for text in ["1,Mira", "2020-01-01,x", "1.5", "id,name,_start,_end,_type"] {
            assert!(nodes(&header(text), vec![], None).is_err(), "{text}");
        }
        for text in ["name,1", "country,2010,2011", "2010:int,2011:int"] {
            assert!(nodes(&header(text), vec![], None).is_ok(), "{text}");
        }
    }

    #[test]
    fn headers_that_cannot_be_meant_are_refused() {
        for text in [
            ":ID(A),:ID(B)",
            ":ID,:TYPE",
            "a:colour",
            ":ID(x",
            ":int",
            "a:int{b}",
            ":ID{colour:X}",
            "name:point{crs:moon}",
            "at:datetime{timezone:Moon/Base}",
            "id:ID,name,name",
            "id:ID,id",
        ] {
            assert!(nodes(&header(text), vec![], None).is_err(), "{text}");
        }
        for text in [
            ":START_ID,:END_ID",
            ":START_ID,:TYPE",
            ":START_ID,:END_ID,:TYPE,:LABEL",
            ":START_ID(A),:START_ID(B),:END_ID,:TYPE",
        ] {
            assert!(edges(&header(text), None).is_err(), "{text}");
        }
    }
}
