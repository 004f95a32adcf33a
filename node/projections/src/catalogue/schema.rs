//! The labels, types and properties of a projection, as `gds.graph.list` shows them.

use crate::fields::Fields;
use crate::projection::{Label, Merge, Projection, RelationshipProperty, RelationshipType};

pub fn of(projection: &Projection, with_orientation: bool) -> Fields {
    let labels = projection
        .labels
        .iter()
        .map(|(name, label)| (name, of_label(projection, label)));
    let types = projection
        .types
        .iter()
        .map(|(name, own)| (name, of_type(own, with_orientation)));
    Fields::default()
        .with("nodes", Fields::from_iter(labels))
        .with("relationships", Fields::from_iter(types))
        .with("graphProperties", Fields::default())
}

fn of_label(projection: &Projection, label: &Label) -> Fields {
    let described = |name: &String| {
        let property = &projection.properties[name];
        let (type_name, usual_default) = property.column.shown_type();
        let default = property.default.as_deref().unwrap_or(usual_default);
        format!(
            "{type_name} (DefaultValue({default}), {})",
            state(property.is_persistent)
        )
    };
    label.properties.iter().map(|name| (name, described(name))).collect()
}

fn of_type(of_type: &RelationshipType, with_orientation: bool) -> Fields {
    let described = |property: &RelationshipProperty| {
        let default = property.default.unwrap_or(f64::NAN);
        let merge = property.merge.or(Merge::None).word();
        format!(
            "Float (DefaultValue({default:?}), {}, Aggregation.{merge})",
            state(property.is_persistent)
        )
    };
    let properties = Fields::from_iter(of_type.properties.iter().map(|own| (&own.name, described(own))));
    if !with_orientation {
        return properties;
    }
    let is_undirected = of_type.graph.shape().is_undirected;
    Fields::default()
        .with("direction", if is_undirected { "UNDIRECTED" } else { "DIRECTED" })
        .with("properties", properties)
}

fn state(is_persistent: bool) -> &'static str {
    if is_persistent { "PERSISTENT" } else { "TRANSIENT" }
}
