//! A cluster that is restored refuses its clients, and tells them how far it is.

use kotoba_state::meta::{FIRST_LOAD, Restore, RestorePhase};

use crate::Gateway;

impl Gateway {
    /// Why no operation, query or statement is taken; none while the cluster is open.
    pub fn closed_because(&self) -> Option<String> {
        self.schemas.catalogue().open_restore().map(describe_restore)
    }
}

/// For people, with what to do.
pub fn describe_restore(restore: &Restore) -> String {
    let (id, objects, loaded) = (&restore.backup.id, restore.backup.objects, restore.objects_loaded);
    let is_first_load = restore.backup.of_cluster == FIRST_LOAD;
    let (closed, command) = match is_first_load {
        true => (
            "the cluster is closed during its first load".to_owned(),
            "kotoba load --initial",
        ),
        false => (
            format!("the cluster is closed while the backup {id} is restored"),
            "kotoba restore",
        ),
    };
    match &restore.phase {
        RestorePhase::Done(_) if is_first_load => format!("filled by `{command}`"),
        RestorePhase::Failed if is_first_load => {
            "the data of the first load does not match its digest, so this cluster stays closed: load into a new cluster".to_owned()
        }
        RestorePhase::Loading if loaded < objects => format!(
            "{closed}: {loaded} of {objects} objects are loaded; if `{command}` has stopped, run it again to resume"
        ),
        RestorePhase::Loading => format!("{closed}: the digests are being compared"),
        RestorePhase::Replaying => format!(
            "{closed}: the archived changes are being applied; if `{command}` has stopped, run it again to resume"
        ),
        RestorePhase::Indexing => format!("{closed}: indexes and constraints are being built"),
        RestorePhase::Failed => format!(
            "the restored data does not match the digest of the backup {id}, so this cluster stays closed: check the \
             backup with `kotoba backup verify`, and restore into a new cluster"
        ),
        RestorePhase::Done(_) => format!("restored from the backup {id} of cluster {}", restore.backup.of_cluster),
    }
}
