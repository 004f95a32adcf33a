//! Answers the procedures about connections. All members are asked for their connections, and each applies the user's rights.

use std::collections::BTreeSet;
use std::time::Duration;

use futures::future::join_all;
use kotoba_cypher::ConnectionRequest;
use kotoba_gateway::admission::Client;
use kotoba_gateway::cypher::{Failure, code};
use kotoba_graph::value::{Properties, Value};
use kotoba_proto::v1::{ListConnectionsRequest, OpenConnection};
use kotoba_state::ids::MemberId;
use tokio::time::timeout;

use super::bolt::route;
use crate::access::Caller;
use crate::access::table::Need;
use crate::listen::ListedConnection;
use crate::member::Process;
use crate::member::runtime::MemberRuntime;

/// A member that does not answer in this time is left out.
const ANSWER_WITHIN: Duration = Duration::from_secs(2);
/// A member lists at most this many connections, which fit into one message.
const MAX_ROWS: usize = 3_000;
const FOUND: &str = "Connection found";
const NOT_FOUND: &str = "No connection found with this id";

type Rows = Vec<Vec<Value>>;

pub async fn answer(caller: &Caller, request: ConnectionRequest) -> Result<Rows, Failure> {
    match request {
        ConnectionRequest::List => {
            let answers = ask_members(caller, Vec::new()).await?;
            Ok(answers.into_iter().flatten().flatten().map(row_of).collect())
        }
        ConnectionRequest::Kill(ids) => kill(caller, ids).await,
        ConnectionRequest::RoutingTable { context, database } => routing_table(caller, context, database).await,
    }
}

async fn kill(caller: &Caller, ids: Vec<String>) -> Result<Rows, Failure> {
    let answers = ask_members(caller, ids.clone()).await?;
    let missing = if answers.contains(&None) {
        format!("{NOT_FOUND}. A member did not answer.")
    } else {
        NOT_FOUND.to_owned()
    };
    let killed = Vec::from_iter(answers.into_iter().flatten().flatten());
    let outcome = |id: String| {
        let (user, message) = match killed.iter().find(|connection| connection.id == id) {
            Some(connection) => (connection.user.as_str(), FOUND),
            None => ("n/a", missing.as_str()),
        };
        vec![Value::String(id), user.into(), message.into()]
    };
    Ok(ids.into_iter().map(outcome).collect())
}

/// Returns the answer of each member, or none for a member that has not answered.
async fn ask_members(caller: &Caller, kill: Vec<String>) -> Result<Vec<Option<Vec<OpenConnection>>>, Failure> {
    let process = caller.process();
    let running = process
        .running()
        .ok_or_else(|| Failure::new(code::UNAVAILABLE, process.why_not_running()))?;
    let request = ListConnectionsRequest {
        envelope: None,
        user: caller.user_name().unwrap_or_default().to_owned(),
        all_users: caller.may(Need::Admin),
        kill,
    };
    // Clients without a name cannot be told apart, so each of them reaches only the connection that it uses.
    if request.user.is_empty() && !request.all_users {
        let is_own = |listed: &ListedConnection| std::ptr::eq(&*listed.handle, caller.connection());
        return Ok(vec![Some(list_or_close(process, &request, is_own))]);
    }
    let members = Vec::from_iter(running.catalogue.get().current_members());
    let answers = members
        .into_iter()
        .map(|member| ask(process, &running, member, request.clone()));
    Ok(join_all(answers).await)
}

async fn ask(
    process: &Process,
    running: &MemberRuntime,
    member: MemberId,
    mut request: ListConnectionsRequest,
) -> Option<Vec<OpenConnection>> {
    if member == running.me {
        return Some(of_this_member(process, &request));
    }
    request.envelope = running.peers.envelope(member);
    let answer = timeout(
        ANSWER_WITHIN,
        running.peers.client(member).ok()?.list_connections(request),
    )
    .await;
    Some(answer.ok()?.ok()?.into_inner().connections)
}

/// Lists the connections of this member that the user may see, or closes those of them that the request names.
pub fn of_this_member(process: &Process, request: &ListConnectionsRequest) -> Vec<OpenConnection> {
    let is_visible = |listed: &ListedConnection| request.all_users || listed.user.as_ref() == Some(&request.user);
    list_or_close(process, request, is_visible)
}

fn list_or_close(
    process: &Process,
    request: &ListConnectionsRequest,
    is_visible: impl Fn(&ListedConnection) -> bool,
) -> Vec<OpenConnection> {
    let mut connections = process.connections.open();
    connections.retain(is_visible);
    if !request.kill.is_empty() {
        let named = BTreeSet::from_iter(&request.kill);
        connections.retain(|connection| named.contains(&connection.client.connection_name()));
        for connection in &connections {
            close(process, connection, request);
        }
    }
    connections.into_iter().take(MAX_ROWS).map(describe).collect()
}

fn close(process: &Process, connection: &ListedConnection, request: &ListConnectionsRequest) {
    let is_bolt = connection.client.connection & Client::BOLT != 0;
    // This comes first, because the connection may answer at once when its transaction is terminated.
    connection.handle.close_after_answer();
    // Several users may have begun transactions over one connection of HTTP.
    let only_of = (!request.all_users).then_some(request.user.as_str());
    let gateway = process.running().and_then(|running| running.gateway());
    let is_unrepeatable = gateway.is_some_and(|gateway| gateway.terminate_transactions_of(connection.client, only_of));
    // A driver repeats a transaction whose connection closes without an answer.
    if !(is_bolt && is_unrepeatable) {
        connection.handle.close();
    }
    tracing::info!(
        connection = connection.client.connection_name(),
        user = connection.user,
        by = request.user,
        "a connection was killed"
    );
}

fn describe(
    ListedConnection {
        client,
        handle,
        user,
        user_agent,
    }: ListedConnection,
) -> OpenConnection {
    let connector = match (client.connection & Client::BOLT != 0, handle.has_tls()) {
        (true, _) => "bolt",
        (false, true) => "https",
        (false, false) => "http",
    };
    OpenConnection {
        id: client.connection_name(),
        connect_time: format!("{:.3}", jiff::Timestamp::now() - handle.age()),
        connector: connector.to_owned(),
        user: user.unwrap_or_default(),
        user_agent,
        server_address: handle.local.to_string(),
        client_address: handle.remote_address().to_string(),
    }
}

fn row_of(connection: OpenConnection) -> Vec<Value> {
    let columns = [
        connection.id,
        connection.connect_time,
        connection.connector,
        connection.user,
        connection.user_agent,
        connection.server_address,
        connection.client_address,
    ];
    columns.map(Value::String).into()
}

async fn routing_table(caller: &Caller, mut context: Properties, database: Option<String>) -> Result<Rows, Failure> {
    let process = caller.process();
    let connection = caller.connection();
    // The statement may have come over a port that does not speak Bolt.
    let own_address = || Value::String(route::own_address(process, connection.local.port()));
    context.entry("address".to_owned()).or_insert_with(own_address);
    let database = caller.chosen_database(database.as_deref());
    let table = route::table_for(process, connection, context, &database).await?;
    Ok(vec![vec![table.ttl_s.into(), table.servers]])
}
