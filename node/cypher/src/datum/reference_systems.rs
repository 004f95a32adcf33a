//! The coordinate reference systems of points.

/// The name and the number of each coordinate reference system, whether it is geographic, and whether it has a height.
pub const SYSTEMS: [(&str, u32, bool, bool); 4] = [
    ("cartesian", 7_203, false, false),
    ("cartesian-3d", 9_157, false, true),
    ("wgs-84", 4_326, true, false),
    ("wgs-84-3d", 4_979, true, true),
];

pub fn name_of_system(srid: u32) -> Option<&'static str> {
    SYSTEMS.iter().find(|system| system.1 == srid).map(|system| system.0)
}
