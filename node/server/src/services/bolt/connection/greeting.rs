//! HELLO and LOGON: what a driver says about itself, and what it is told about the member.

use std::sync::atomic::Ordering;

use kotoba_bolt::Metadata;
use kotoba_gateway::cypher::Failure;
use kotoba_graph::value::Value;

use super::{Peer, State};
use crate::access::table::BOLT;
use crate::access::{Login, Refusal};
use crate::services::authorized::refusal_failure;
use crate::services::bolt::consistency::Choice;
use crate::services::bolt::fields::Fields;
use crate::services::bolt::notifications::Filter;
use crate::services::bolt::{leaving, metadata, route};

impl Peer {
    pub(super) async fn hello(&mut self, extra: Metadata) -> Result<Metadata, Failure> {
        let mut fields = Fields::new(extra);
        let user_agent = fields.text("user_agent")?.unwrap_or_default();
        self.needs_neo4j_5 = kotoba_gateway::needs_neo4j_5(&user_agent);
        // An application can replace the user agent, but not this description of the driver's library.
        let product = Fields::new(fields.map("bolt_agent")?.unwrap_or_default()).text("product")?;
        self.default_filter = Filter::take_from(&mut fields)?;
        if let Some(context) = fields.map("routing")? {
            self.consistency = Choice::of_address(&context)?;
            let dialled = Fields::new(context).text("address")?;
            if dialled.is_some_and(|dialled| route::is_inside_name(&dialled, &self.process.config)) {
                self.process.has_inside_drivers.store(true, Ordering::Relaxed);
            }
        }
        let patches = fields.texts("patch_bolt")?.unwrap_or_default();
        let login = if self.version.has_logon() {
            None
        } else {
            Some(take_login(&mut fields)?)
        };
        fields.finish("HELLO")?;
        self.process.connections.add(self.client, &self.handle, &user_agent);

        let driver = product.as_ref().unwrap_or(&user_agent);
        self.omits_impersonation = self.version.names_database() && route::omits_impersonation(driver);
        let mut answer = self.greeting(driver);
        // The answer names the patches that apply, so a driver knows that the others were declined.
        if !self.out.packer.dialect.is_utc && patches.iter().any(|patch| patch == "utc") {
            self.out.packer.dialect.is_utc = true;
            answer.insert("patch_bolt".to_owned(), Value::List(vec!["utc".into()]));
        }
        match login {
            Some(login) => self.log_in(login).await?,
            None => self.state = State::Greeted,
        }
        Ok(answer)
    }

    pub(super) async fn logon(&mut self, token: Metadata) -> Result<Metadata, Failure> {
        let mut fields = Fields::new(token);
        let login = take_login(&mut fields)?;
        fields.finish("LOGON")?;
        self.log_in(login).await?;
        if !self.version.advertises_address() {
            return Ok(Metadata::new());
        }
        let address = route::own_address(&self.process, self.handle.local.port());
        Ok(metadata::of([("advertised_address", Value::String(address))]))
    }

    fn greeting(&mut self, driver: &str) -> Metadata {
        let receive_timeout_s = leaving::receive_timeout(&self.process, driver).as_secs().cast_signed();
        let mut hints = metadata::of([("connection.recv_timeout_seconds", receive_timeout_s.into())]);
        // Every member serves every request. Without this hint, a driver asks the address that it was given for the name of the
        // database before each transaction.
        if self.version.names_database() {
            hints.insert("ssr.enabled".to_owned(), true.into());
        }
        let mut answer = metadata::of([
            ("server", metadata::server_agent(&self.process)),
            ("connection_id", Value::String(self.client.connection_name())),
            ("hints", Value::Map(hints)),
        ]);
        if self.has_manifest {
            let version = format!("{}.{}", self.version.0, self.version.1);
            answer.insert("protocol_version".to_owned(), Value::String(version));
        }
        if let Some(assignment) = self.process.assignment() {
            answer.insert(
                kotoba_bolt::CLUSTER_ID_KEY.to_owned(),
                assignment.cluster_id.as_str().into(),
            );
        }
        answer
    }

    /// A member that cannot tell yet lets the client in: its first statement is judged like any other.
    async fn log_in(&mut self, login: Login) -> Result<(), Failure> {
        self.login = login;
        let admitted = Box::pin(self.authorizer.admit(self.handle.clone(), self.login.clone(), BOLT));
        // Drivers know the receive timeout once HELLO is answered.
        let admitted = if self.state == State::Greeted {
            self.out.keep_alive_during(admitted).await
        } else {
            admitted.await
        };
        match admitted {
            Ok(caller) => {
                self.handle.note_user(caller.user_name());
                self.note_tenants(&caller, &caller.chosen_database(None));
            }
            Err(Refusal::Starting) => {}
            Err(refusal) => return Err(refusal_failure(&self.process, &refusal)),
        }
        self.state = State::Ready;
        Ok(())
    }
}

/// Takes the login out of LOGON, or out of HELLO before Bolt 5.1.
fn take_login(fields: &mut Fields) -> Result<Login, Failure> {
    let scheme = fields.text("scheme")?;
    let user = fields.text("principal")?;
    let secret = fields.text("credentials")?;
    // Every official driver can send these two. They are meant for Neo4j's login plugins, and the schemes here need neither.
    fields.text("realm")?;
    fields.map("parameters")?;
    Ok(match (scheme.as_deref(), user, secret) {
        (None | Some("none"), ..) => Login::None,
        (Some("basic"), Some(user), Some(password)) => Login::password(&user, &password),
        (Some("bearer"), _, Some(token)) => Login::token(&token),
        _ => Login::Unreadable,
    })
}
