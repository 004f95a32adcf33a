//! What each call needs. A call that is not here is refused; a test compares the table with the descriptors of the services.

use kotoba_state::meta::Role;

use crate::config::Audited;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Need {
    Nothing,
    /// How the cluster is; nothing of the graph.
    Status,
    Read,
    Write,
    Backup,
    Admin,
    /// The role admin, or the certificate of an issuer. The call itself checks which issuer that is.
    IssuerKeys,
    /// A member's certificate, once members require TLS.
    Member,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Call {
    pub path: &'static str,
    pub need: Need,
    /// The least setting at which the audit log has it.
    pub audited: Option<Audited>,
}

const fn call(path: &'static str, need: Need) -> Call {
    let audited = match need {
        Need::Nothing | Need::Member => None,
        Need::Status | Need::Read => Some(Audited::All),
        Need::Write => Some(Audited::Writes),
        Need::Backup | Need::Admin | Need::IssuerKeys => Some(Audited::Admin),
    };
    Call { path, need, audited }
}

/// One of many that belong to a call which is audited, or one that changes nothing.
const fn quiet(path: &'static str, need: Need) -> Call {
    let audited = Some(Audited::All);
    Call { path, need, audited }
}

/// The session writes the lines of this call, because only it knows the statement.
const fn by_session(path: &'static str, need: Need) -> Call {
    let audited = None;
    Call { path, need, audited }
}

/// The one call beside those of status that a process takes from an anonymous admin before it has the catalogue.
pub const BOOTSTRAP: Call = call("/kotoba.v1.AdminService/Bootstrap", Need::Admin);
/// The one administrative call that is meant for a member without a majority.
pub const SET_LAST_RESORT: Call = call("/kotoba.v1.AdminService/SetLastResort", Need::Admin);
/// A login, and routing.
pub const BOLT: Call = call("Bolt", Need::Status);
/// Over Bolt. The other protocols have asked as much for their call.
pub const STATEMENT: Call = by_session("Cypher", Need::Read);
/// Over any protocol, where the plan writes or changes the schema.
pub const WRITING_STATEMENT: Call = by_session("Cypher that writes", Need::Write);

/// These write their own lines in the audit log, which name the change.
pub const USER_COMMAND: Call = quiet("Cypher about users", Need::Admin);
pub const ROLE_COMMAND: Call = quiet("Cypher about roles", Need::Admin);
pub const DATABASE_COMMAND: Call = quiet("Cypher about databases", Need::Admin);
pub const OWN_PASSWORD: Call = quiet("ALTER CURRENT USER", Need::Read);

/// The audit log has this name for a privilege that is missing in a database.
pub const PRIVILEGE: Call = quiet("Privilege", Need::Read);

pub const ISSUER_OF_OTHERS: Call = quiet("SetIssuerKeys for another issuer", Need::Admin);

pub const IMPERSONATION: Call = call("Impersonation", Need::Admin);

pub const GRPC: [Call; 93] = [
    call("/kotoba.v1.ClusterService/ExecuteOperation", Need::Write),
    call("/kotoba.v1.ClusterService/ExecuteQuery", Need::Read),
    call("/kotoba.v1.ClusterService/GetHistory", Need::Read),
    call("/kotoba.v1.ClusterService/GetStatus", Need::Status),
    call("/kotoba.v1.ClusterService/CheckHealth", Need::Status),
    call("/kotoba.v1.ClusterService/SubscribeEvents", Need::Status),
    call("/kotoba.v1.ClusterService/GetClusterConfig", Need::Status),
    call("/kotoba.v1.ClusterService/JoinCluster", Need::Admin),
    call("/kotoba.v1.ClusterService/LeaveCluster", Need::Admin),
    // Its calls are judged one by one.
    call("/kotoba.v1.CallService/Calls", Need::Nothing),
    call("/kotoba.v1.BackupService/OpenBackup", Need::Backup),
    quiet("/kotoba.v1.BackupService/KeepBackup", Need::Backup),
    quiet("/kotoba.v1.BackupService/ReadBackup", Need::Backup),
    call("/kotoba.v1.BackupService/CloseBackup", Need::Backup),
    quiet("/kotoba.v1.BackupService/HoldExport", Need::Read),
    call("/kotoba.v1.BackupService/PrepareRestore", Need::Backup),
    call("/kotoba.v1.BackupService/BeginRestore", Need::Backup),
    quiet("/kotoba.v1.BackupService/Ingest", Need::Backup),
    quiet("/kotoba.v1.BackupService/NoteLoaded", Need::Backup),
    call("/kotoba.v1.ChangeService/SetChanges", Need::Admin),
    call("/kotoba.v1.ChangeService/FindSnapshot", Need::Read),
    quiet("/kotoba.v1.ChangeService/ReadChanges", Need::Backup),
    quiet("/kotoba.v1.ChangeService/NoteArchived", Need::Backup),
    call("/kotoba.v1.ChangeService/BeginReplay", Need::Backup),
    call("/kotoba.v1.ChangeService/SetReadOnly", Need::Admin),
    call("/kotoba.v1.ChangeService/Promote", Need::Admin),
    quiet("/kotoba.v1.ReplayService/ApplyChanges", Need::Backup),
    call("/kotoba.v1.DatabaseService/GetDatabase", Need::Read),
    quiet("/kotoba.v1.DatabaseService/BeginDatabaseRestore", Need::Admin),
    quiet("/kotoba.v1.DatabaseService/RestoreRecords", Need::Admin),
    quiet("/kotoba.v1.DatabaseService/FinishDatabaseRestore", Need::Admin),
    quiet("/kotoba.v1.AccessService/ListUsers", Need::Admin),
    call("/kotoba.v1.AccessService/ExportUsers", Need::Admin),
    // These write their own lines, which name the change.
    quiet("/kotoba.v1.AccessService/ImportUsers", Need::Admin),
    quiet("/kotoba.v1.AccessService/SetUser", Need::Admin),
    quiet("/kotoba.v1.AccessService/RemoveUser", Need::Admin),
    quiet("/kotoba.v1.AccessService/SetPolicy", Need::Admin),
    quiet("/kotoba.v1.IssuerService/SetIssuer", Need::Admin),
    quiet("/kotoba.v1.IssuerService/SetIssuerWithOptions", Need::Admin),
    quiet("/kotoba.v1.IssuerService/AwaitKeyRequest", Need::IssuerKeys),
    quiet("/kotoba.v1.IssuerService/SetIssuerKeys", Need::IssuerKeys),
    quiet("/kotoba.v1.IssuerService/RemoveIssuer", Need::Admin),
    quiet("/kotoba.v1.IssuerService/ListIssuers", Need::IssuerKeys),
    quiet("/kotoba.v1.ResourceService/ListResources", Need::Admin),
    quiet("/kotoba.v1.ResourceService/CreateDatabase", Need::Admin),
    quiet("/kotoba.v1.ResourceService/CreateDatabaseWithOptions", Need::Admin),
    quiet("/kotoba.v1.ResourceService/NoteDatabase", Need::Admin),
    quiet("/kotoba.v1.ResourceService/SetDatabaseLimits", Need::Admin),
    quiet("/kotoba.v1.ResourceService/DropDatabase", Need::Admin),
    quiet("/kotoba.v1.ResourceService/SetManagedUser", Need::Admin),
    quiet("/kotoba.v1.ResourceService/RemoveManagedUser", Need::Admin),
    call("/kotoba.v1.AdminService/WhoAmI", Need::Status),
    BOOTSTRAP,
    call("/kotoba.v1.AdminService/Rebalance", Need::Admin),
    call("/kotoba.v1.AdminService/Scale", Need::Admin),
    call("/kotoba.v1.AdminService/SetRegions", Need::Admin),
    call("/kotoba.v1.AdminService/JoinAsReadReplica", Need::Admin),
    call("/kotoba.v1.AdminService/Drain", Need::Admin),
    call("/kotoba.v1.AdminService/CancelDrain", Need::Admin),
    call("/kotoba.v1.AdminService/RemoveMember", Need::Admin),
    call("/kotoba.v1.AdminService/FinishUpgrade", Need::Admin),
    SET_LAST_RESORT,
    call("/kotoba.v1.AdminService/SetLocation", Need::Admin),
    call("/kotoba.v1.RaftService/Control", Need::Member),
    call("/kotoba.v1.RaftService/Replicate", Need::Member),
    call("/kotoba.v1.RaftService/InstallSnapshot", Need::Member),
    call("/kotoba.v1.RaftService/FetchSnapshot", Need::Member),
    call("/kotoba.v1.PeerService/Assign", Need::Member),
    call("/kotoba.v1.PeerService/ProposeMeta", Need::Member),
    call("/kotoba.v1.PeerService/TakeTimestamps", Need::Member),
    call("/kotoba.v1.PeerService/AwaitCatalogue", Need::Member),
    call("/kotoba.v1.PeerService/GetMetaVote", Need::Member),
    call("/kotoba.v1.PeerService/Partition", Need::Member),
    call("/kotoba.v1.PeerService/Partitions", Need::Member),
    call("/kotoba.v1.PeerService/GetReadIndexes", Need::Member),
    call("/kotoba.v1.PeerService/GetTransaction", Need::Member),
    call("/kotoba.v1.PeerService/ListTransactions", Need::Member),
    call("/kotoba.v1.PeerService/ListConnections", Need::Member),
    call("/kotoba.v1.PeerService/GetLastRuns", Need::Member),
    call("/kotoba.v1.PeerService/GetStatementStatistics", Need::Member),
    call("/kotoba.v1.PeerService/AskProjectionHost", Need::Member),
    call("/kotoba.v1.PeerService/RunFragment", Need::Member),
    call("/kotoba.v1.PeerService/LeaderStatus", Need::Member),
    call("/kotoba.v1.PeerService/ChangeReplicas", Need::Member),
    call("/kotoba.v1.PeerService/ObserveReplicas", Need::Member),
    call("/kotoba.v1.PeerService/PassOn", Need::Member),
    call("/kotoba.v1.PeerService/TellMark", Need::Member),
    call("/kotoba.v1.PeerService/GetLogEnds", Need::Member),
    call("/kotoba.v1.PeerService/WriteFence", Need::Member),
    call("/grpc.health.v1.Health/Check", Need::Nothing),
    call("/grpc.health.v1.Health/Watch", Need::Nothing),
    call(
        "/grpc.reflection.v1.ServerReflection/ServerReflectionInfo",
        Need::Status,
    ),
    // Older tools try it first, and go on where it is not served.
    call(
        "/grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo",
        Need::Status,
    ),
];

pub const METRICS: Call = call("/metrics", Need::Nothing);

/// By the patterns of their routes.
pub const HTTP: [Call; 17] = [
    call("/livez", Need::Nothing),
    call("/readyz", Need::Nothing),
    METRICS,
    // The console's page, which has the form to log in with; the discovery document; or a WebSocket, on which Bolt asks for the login.
    call("/", Need::Nothing),
    call("/console/console.js", Need::Nothing),
    call("/console/layout.js", Need::Nothing),
    call("/console/console.css", Need::Nothing),
    call("/console/icon.svg", Need::Nothing),
    call("/console/licences.txt", Need::Nothing),
    call("/db/{database}/query/v2", Need::Read),
    call("/db/{database}/query/v2/tx", Need::Read),
    call("/db/{database}/query/v2/tx/{transaction}", Need::Read),
    call("/db/{database}/query/v2/tx/{transaction}/commit", Need::Read),
    call("/db/{database}/tx", Need::Read),
    call("/db/{database}/tx/commit", Need::Read),
    call("/db/{database}/tx/{transaction}", Need::Read),
    call("/db/{database}/tx/{transaction}/commit", Need::Read),
];

pub fn find(table: &[Call], path: &str) -> Option<Call> {
    table.iter().find(|call| call.path == path).copied()
}

impl Need {
    pub(super) fn is_met_by(self, role: Role) -> bool {
        match self {
            Need::Nothing => true,
            Need::Status | Need::Read => role != Role::None,
            Need::Write => matches!(role, Role::Writer | Role::Admin),
            Need::Backup => matches!(role, Role::Backup | Role::Admin),
            Need::Admin | Need::IssuerKeys => role == Role::Admin,
            Need::Member => false,
        }
    }

    pub(super) fn in_words(self) -> &'static str {
        match self {
            Need::Nothing | Need::Status | Need::Read => "the role reader",
            Need::Write => "the role writer",
            Need::Backup => "the role backup",
            Need::Admin | Need::IssuerKeys => "the role admin",
            Need::Member => "the certificate of a member",
        }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use prost::Message;
    use prost_types::FileDescriptorSet;

    use super::*;

    #[test]
    fn the_table_has_every_method_of_the_descriptors_once_and_no_other() {
        let mut methods = BTreeSet::new();
        for set in [
            kotoba_proto::FILE_DESCRIPTORS,
            tonic_health::pb::FILE_DESCRIPTOR_SET,
            tonic_reflection::pb::v1::FILE_DESCRIPTOR_SET,
            tonic_reflection::pb::v1alpha::FILE_DESCRIPTOR_SET,
        ] {
            for file in FileDescriptorSet::decode(set).unwrap().file {
                for service in &file.service {
                    let path = |method: &str| format!("/{}.{}/{method}", file.package(), service.name());
                    methods.extend(service.method.iter().map(|method| path(method.name())));
                }
            }
        }
        let mut listed = GRPC.map(|call| call.path);
        listed.sort_unstable();
        assert_eq!(Vec::from_iter(methods), listed);
    }
}
