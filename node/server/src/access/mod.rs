//! Authentication and authorisation, the same for every port. Each request is judged anew, by this member's copy of the catalogue.
//!
//! Nothing is judged while a log is applied: replicas would know different users, and diverge (etcd #11651).

mod audit;
mod freshness;
mod impersonation;
mod key_requests;
mod login;
mod passwords;
mod privileges;
mod signatures;
pub mod table;
mod tokens;

use std::borrow::Cow;
use std::sync::{Arc, Weak};
use std::time::Duration;

use kotoba_gateway::admission::Budget;
use kotoba_state::meta::{Access, Actions, Catalogue, ClientTls, PasswordHash, Role};
use kotoba_tls::Identity;

use self::impersonation::Impersonator;
use self::key_requests::KeyRequests;
pub use self::login::Login;
use self::passwords::{Passwords, Verdict};
pub use self::passwords::{as_meant, is_own_hash};
pub use self::privileges::{databases_of_user, roles_that_read};
pub use self::signatures::{read_fetched_key_set, read_key_set};
use self::table::{BOOTSTRAP, Call, Need};
use self::tokens::{Bearer, Token, TokenFault};
use crate::audit::{ANONYMOUS, Event};
use crate::listen::ConnectionHandle;
use crate::member::Process;

/// In the audit log, for a name that is no user's: it may be a password that was typed in the wrong place.
const UNKNOWN: &str = "(unknown)";
/// The name of a client with the certificate for backups.
const BACKUP_JOB: &str = "(backup)";
/// A connection that is one too many stays open so long, so that its client can read why.
const CLOSE_REFUSED_AFTER: Duration = Duration::from_secs(1);
const HOW_TO_LOG_IN: &str = "give a user and a password (--user and KOTOBA_PASSWORD), or a certificate (--cert, --key)";

/// The reason for which a caller is refused. Only a caller who may manage or impersonate a user is told whether that user exists.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Refusal {
    #[error("this cluster needs a login: {HOW_TO_LOG_IN}")]
    NoLogin,
    #[error("the user or the password is wrong: an admin sets them with `kotoba user set`, or in spec.access")]
    WrongPassword,
    #[error("the login is not understood, since only the schemes basic and bearer are supported: {HOW_TO_LOG_IN}")]
    Unreadable,
    #[error("the token is refused, because {0}")]
    Token(TokenFault),
    #[error("the token has expired: log in again with a new one")]
    TokenExpired,
    #[error(
        "the token is signed with a key that this cluster does not know yet; the keys are being fetched, so try again"
    )]
    UnknownKey,
    #[error(
        "the token has no claim {0:?}, so it gives no role: let the issuer add it, or name another claim with --groups-claim"
    )]
    NoGroups(String),
    #[error("none of the token's groups is mapped to a role: an admin maps one with `kotoba issuer set --map`")]
    NoMappedGroup,
    #[error("{0} may access no database, and so cannot begin a transaction: log in as another user, or ask an admin")]
    NoDatabase(String),
    #[error("this user has its whole share of this member's connections: close some, or raise listen.max_connections")]
    TooManyConnections,
    #[error("too many logins of this user from this address have failed or are under way: try again in {} s", .0.as_secs() + 1)]
    Later(Duration),
    #[error(
        "this cluster accepts {0} only over TLS: connect with https:// or neo4j+s://, and trust the cluster's ca.crt (--ca)"
    )]
    NoTls(&'static str),
    #[error(
        "this member requires TLS, so it accepts a bootstrap only over TLS: set KOTOBA_TLS_DIR to the member's tls.dir, or give --ca"
    )]
    BootstrapWithoutTls,
    #[error("{call} needs {}, which {user} does not have: log in as another user, or ask an admin", .need.in_words())]
    Role {
        user: String,
        call: &'static str,
        need: Need,
    },
    #[error(
        "{user} does not have the privilege {privilege} on the database {database}: log in as another user, or ask an admin"
    )]
    Privilege {
        user: String,
        privilege: &'static str,
        database: String,
    },
    #[error("the user is suspended: an admin ends that with ALTER USER ... SET STATUS ACTIVE")]
    Suspended,
    #[error(
        "members of this cluster must authenticate to each other with certificates: set tls.dir to a folder created by `kotoba cert member`"
    )]
    NoMember,
    #[error("the user to impersonate does not exist: `kotoba user list` shows the users")]
    NobodyToImpersonate,
    #[error("{0} may not impersonate this user: that needs GRANT IMPERSONATE, and no role with DENY IMPERSONATE")]
    Impersonation(String),
    #[error("the user to impersonate is suspended: an admin ends that with ALTER USER ... SET STATUS ACTIVE")]
    ImpersonationOfSuspendedUser,
    #[error("this needs the role admin, which impersonation does not give: log in as an admin")]
    AdminByImpersonation,
    #[error("users or roles were changed while this member was behind: try again")]
    RightsChanged,
    #[error("this member cannot confirm the client's rights, because {0}")]
    UnconfirmedRights(String),
    /// It cannot know yet what its cluster allows.
    #[error("this member is starting")]
    Starting,
}

pub struct Authorizer {
    pub process: Arc<Process>,
    passwords: Arc<Passwords>,
    key_requests: KeyRequests,
    /// The connections of users who have logged in.
    connections: Arc<Budget>,
}

/// A client as it was admitted for one request.
#[derive(Clone)]
pub struct Caller {
    authorizer: Arc<Authorizer>,
    connection: Arc<ConnectionHandle>,
    login: Login,
    /// What the token of the login says, if it has one.
    bearer: Option<Arc<Bearer>>,
    principal: Principal,
    impersonator: Option<Impersonator>,
    /// The database that the lines of the audit log name.
    database: Option<Arc<str>>,
    /// The catalogue by which it was judged.
    judged_by: Weak<Catalogue>,
    /// The same catalogue, if the member had no fresh lease on its rights.
    unconfirmed: Option<Arc<Catalogue>>,
    /// Every client has these rights too.
    anonymous: Role,
    client_tls: ClientTls,
}

#[derive(Clone)]
enum Principal {
    Anonymous,
    Member,
    /// It manages the cluster, and sees nothing of the graph.
    Operator,
    User {
        name: String,
        role: Role,
    },
    /// The subject of a token that is bound to no user. Its groups give its roles.
    Subject(Arc<Bearer>),
    /// It may only replace the keys of this issuer.
    Issuer(String),
}

impl Authorizer {
    pub fn new(process: Arc<Process>, max_connections: usize) -> Arc<Self> {
        Arc::new(Authorizer {
            process,
            passwords: Arc::default(),
            key_requests: KeyRequests::default(),
            connections: Budget::of_places("connections", max_connections),
        })
    }

    fn catalogue(&self) -> Option<Arc<Catalogue>> {
        self.process.started().map(|running| running.catalogue.get())
    }

    /// Returns whether no client could be served on a connection, because it lacks TLS. A driver sends its password before it
    /// reads a refusal, so it has to be stopped at the handshake.
    pub fn requires_tls_of(&self, connection: &ConnectionHandle) -> bool {
        let Some(catalogue) = self.catalogue().filter(|catalogue| catalogue.settings.is_some()) else {
            return false;
        };
        let access = &catalogue.access;
        !connection.is_private()
            && match access.client_tls {
                ClientTls::Required => true,
                ClientTls::Offered => self.anonymous_role(access) == Role::None,
                ClientTls::Insecure => false,
            }
    }

    /// Returns whether every client has all rights.
    pub fn is_open(&self) -> bool {
        self.catalogue()
            .is_some_and(|catalogue| self.anonymous_role(&catalogue.access) == Role::Admin)
    }

    fn anonymous_role(&self, access: &Access) -> Role {
        access
            .anonymous
            .unwrap_or(self.process.config.security.anonymous.into())
    }

    /// For the calls of members, which are too many for a `Caller` each.
    pub fn admit_member(&self, connection: &Arc<ConnectionHandle>, call: Call) -> Result<(), Refusal> {
        let process = &self.process;
        if connection
            .chain()
            .is_some_and(|chain| chain.identity == Identity::Member)
        {
            connection.keep();
            return Ok(());
        }
        if process.members_require_tls() {
            let detail = Refusal::NoMember.to_string();
            process
                .audit
                .write_refusal(connection.remote, "nothing", call.path, &detail);
            return Err(Refusal::NoMember);
        }
        if process.started().is_none() && process.certificates.loaded().is_some() && process.assignment().is_some() {
            return Err(Refusal::Starting);
        }
        if connection.keep() {
            process.certificates.watch_plain_member(connection);
        }
        Ok(())
    }

    pub async fn admit(
        self: &Arc<Self>,
        connection: Arc<ConnectionHandle>,
        login: Login,
        call: Call,
    ) -> Result<Caller, Refusal> {
        let caller = self.identify(connection, login, call).await?;
        caller.check_expiry(call)?;
        caller.check(call).map(|()| caller)
    }

    /// Finds out the user, and judges no rights.
    pub async fn identify(
        self: &Arc<Self>,
        connection: Arc<ConnectionHandle>,
        login: Login,
        call: Call,
    ) -> Result<Caller, Refusal> {
        let running = self.process.started();
        // The lease vouches only for a catalogue that is read after it.
        let needs_confirmation = running
            .as_ref()
            .is_some_and(|running| !running.meta_client.has_fresh_rights());
        let (catalogue, empty) = (
            running.as_ref().map(|running| running.catalogue.get()),
            Access::default(),
        );
        let access = catalogue.as_ref().map_or(&empty, |catalogue| &catalogue.access);
        let mut caller = Caller {
            authorizer: self.clone(),
            connection,
            login,
            bearer: None,
            principal: Principal::Anonymous,
            impersonator: None,
            database: None,
            judged_by: catalogue.as_ref().map(Arc::downgrade).unwrap_or_default(),
            unconfirmed: catalogue.clone().filter(|_| needs_confirmation),
            anonymous: self.anonymous_role(access),
            client_tls: access.client_tls,
        };
        // The gateway opens when the catalogue here has caught up.
        let is_current = running.is_some_and(|running| running.has_gateway());
        match caller.authenticate(access, is_current, call).await {
            Ok(Principal::Anonymous | Principal::User { .. } | Principal::Subject(_) | Principal::Issuer(_))
                if !is_current && call.need != Need::Status && call != BOOTSTRAP =>
            {
                Err(Refusal::Starting)
            }
            Ok(Principal::User { name, .. }) if access.roles.is_suspended(&name) => {
                Err(caller.refuse(call, Refusal::Suspended))
            }
            Ok(principal) => {
                caller.principal = principal;
                caller
                    .count_connection()
                    .map_err(|refusal| caller.refuse(call, refusal))?;
                Ok(caller)
            }
            Err(refusal) => Err(caller.refuse(call, refusal)),
        }
    }
}

impl Caller {
    /// Where it fails, the principal is the one that the audit log is to name.
    async fn authenticate(&mut self, access: &Access, is_current: bool, call: Call) -> Result<Principal, Refusal> {
        let is_private = self.connection.is_private();
        if self.client_tls == ClientTls::Required && !is_private {
            return Err(Refusal::NoTls("clients"));
        }
        if call == BOOTSTRAP && !self.connection.has_tls() && self.authorizer.process.members_require_tls() {
            return Err(Refusal::BootstrapWithoutTls);
        }
        match self.login.clone() {
            Login::None => Ok(self.by_certificate(access, call)),
            // Drivers send some password also where none is needed.
            _ if self.anonymous == Role::Admin => Ok(self.by_certificate(access, call)),
            Login::Unreadable => Err(Refusal::Unreadable),
            Login::Password(_) if !self.may_send_passwords() => Err(Refusal::NoTls("passwords")),
            Login::Password(_) if !is_current && access.users.is_empty() => Err(Refusal::Starting),
            Login::Password(pair) => self.by_password(access, &pair.0, &pair.1, call).await,
            Login::Token(_) if !self.may_send_passwords() => Err(Refusal::NoTls("tokens")),
            Login::Token(_) if !is_current => Err(Refusal::Starting),
            Login::Token(token) => self.by_token(access, &token, call),
        }
    }

    /// Keeps one user from taking all connections of the member.
    fn count_connection(&self) -> Result<(), Refusal> {
        if !matches!(self.principal, Principal::User { .. } | Principal::Subject(_)) {
            return Ok(());
        }
        let client = self.client(self.connection.id);
        if self.connection.count_for_user(client, &self.authorizer.connections) {
            return Ok(());
        }
        self.connection.close_after(CLOSE_REFUSED_AFTER);
        Err(Refusal::TooManyConnections)
    }

    fn by_token(&mut self, access: &Access, token: &Token, call: Call) -> Result<Principal, Refusal> {
        let bearer = token.verify(&access.issuers).map_err(|fault| {
            let unknown_key = token.unknown_key(&access.issuers);
            let requests = &self.authorizer.key_requests;
            if unknown_key.is_some_and(|key| requests.request(&self.authorizer.process, key)) {
                Refusal::UnknownKey
            } else {
                Refusal::Token(fault)
            }
        })?;
        let issuer = access.issuers.get(&bearer.issuer);
        let bound = issuer.and_then(|issuer| {
            access
                .users
                .get_key_value(issuer.users_of_subjects.get(&bearer.subject)?)
        });
        self.principal = match bound {
            Some((name, user)) => Principal::User {
                name: name.clone(),
                role: user.role,
            },
            None => Principal::Subject(bearer.clone()),
        };
        if !bearer.has_expired() {
            self.note_login(blake3::hash(bearer.name.as_bytes()), call);
        }
        self.bearer = Some(bearer);
        Ok(self.principal.clone())
    }

    /// A token must be valid when a request or a transaction begins, but not until its end.
    pub fn check_expiry(&self, call: Call) -> Result<(), Refusal> {
        match self.bearer.as_ref().is_some_and(|bearer| bearer.has_expired()) {
            true => Err(self.refuse(call, Refusal::TokenExpired)),
            false => Ok(()),
        }
    }

    fn by_certificate(&mut self, access: &Access, call: Call) -> Principal {
        let user = |name: &str, role| Principal::User {
            name: name.to_owned(),
            role,
        };
        match self.connection.chain().map(|chain| &chain.identity) {
            None => Principal::Anonymous,
            Some(Identity::Member) => Principal::Member,
            Some(Identity::Operator) => Principal::Operator,
            Some(Identity::Backup) => user(BACKUP_JOB, Role::Backup),
            Some(Identity::Issuer(name)) => Principal::Issuer(name.clone()),
            Some(Identity::User(name)) => {
                self.principal = user(name, access.users.get(name).map_or(Role::None, |user| user.role));
                self.note_login(blake3::hash(name.as_bytes()), call);
                self.principal.clone()
            }
        }
    }

    async fn by_password(
        &mut self,
        access: &Access,
        name: &str,
        password: &str,
        call: Call,
    ) -> Result<Principal, Refusal> {
        let (user, none) = (access.users.get(name), PasswordHash::default());
        self.principal = Principal::User {
            name: user.map_or(UNKNOWN, |_| name).to_owned(),
            role: user.map_or(Role::None, |user| user.role),
        };
        let (passwords, stored) = (&self.authorizer.passwords, user.map_or(&none, |user| &user.password));
        let digest = passwords.digest(name, password, stored);
        if !self.connection.has_login(digest) {
            match Box::pin(passwords.verify(self.connection.remote, name, digest, password, stored)).await {
                Verdict::Right => self.note_login(digest, call),
                Verdict::Wrong => return Err(Refusal::WrongPassword),
                Verdict::Later(after) => return Err(Refusal::Later(after)),
            }
        }
        Ok(self.principal.clone())
    }

    fn note_login(&self, digest: blake3::Hash, call: Call) {
        if !self.connection.has_login(digest) {
            self.connection.note_login(digest);
            self.audit(Event::Login, call.path, "");
        }
    }

    /// Checks a call that is under way against the users of now. Only a refusal is written to the audit log.
    pub async fn confirm(&self, call: Call) -> Result<(), Refusal> {
        self.current(call).await?.require(call)
    }

    /// Does the same for a call that needs privileges in a database.
    pub async fn confirm_in(&self, call: Call, database: &str, needed: Actions) -> Result<(), Refusal> {
        let caller = self.current(call).await?;
        caller.require(call)?;
        caller.require_in(database, needed)
    }

    /// Identifies the client again if the catalogue has changed since it was admitted.
    async fn current(&self, call: Call) -> Result<Cow<'_, Self>, Refusal> {
        let catalogue = self.authorizer.catalogue();
        if catalogue.is_none_or(|catalogue| Arc::as_ptr(&catalogue) == self.judged_by.as_ptr()) {
            return Ok(Cow::Borrowed(self));
        }
        let caller = Box::pin(
            self.authorizer
                .identify(self.connection.clone(), self.login.clone(), call),
        )
        .await?;
        let impersonated = self.impersonated_by().map(|_| self.name());
        caller.impersonating(impersonated).map(Cow::Owned)
    }

    /// Checks the rights for a call, and writes only a refusal to the audit log.
    pub fn require(&self, call: Call) -> Result<(), Refusal> {
        if !self.may(call.need) {
            let refusal = match &self.principal {
                _ if self.is_withheld(call.need) => Refusal::AdminByImpersonation,
                Principal::Anonymous if self.anonymous == Role::None => Refusal::NoLogin,
                Principal::Subject(bearer) if self.lacks_mapped_group(bearer) => {
                    let missing = bearer.missing_groups_claim.clone();
                    missing.map_or(Refusal::NoMappedGroup, Refusal::NoGroups)
                }
                _ => Refusal::Role {
                    user: self.name().to_owned(),
                    call: call.path.rsplit('/').next().unwrap_or_default(),
                    need: call.need,
                },
            };
            return Err(self.refuse(call, refusal));
        }
        Ok(())
    }

    /// Groups do not explain a refusal if the issuer maps none, as with the service accounts of Kubernetes.
    fn lacks_mapped_group(&self, bearer: &Bearer) -> bool {
        let catalogue = self.authorizer.catalogue();
        let issuer = catalogue
            .as_ref()
            .and_then(|catalogue| catalogue.access.issuers.get(&bearer.issuer));
        issuer.is_some_and(|issuer| {
            !issuer.roles_of_groups.is_empty() && issuer.roles_of(&bearer.groups).next().is_none()
        })
    }

    pub fn check(&self, call: Call) -> Result<(), Refusal> {
        self.require(call)?;
        let audited = self.authorizer.process.config.security.audited;
        if call.audited.is_some_and(|least| least <= audited) {
            self.audit(Event::Call, call.path, "");
        }
        Ok(())
    }

    /// Checks a password of this caller's user. A wrong one counts like a failed login.
    pub async fn confirm_password(&self, password: &str, call: Call) -> Result<(), Refusal> {
        let login = Login::password(self.name(), password);
        let identified = self.authorizer.identify(self.connection.clone(), login, call).await?;
        identified.user().map(drop).ok_or(Refusal::NoLogin)
    }

    pub fn process(&self) -> &Arc<Process> {
        &self.authorizer.process
    }

    pub fn cluster_has_logins(&self) -> bool {
        self.anonymous != Role::Admin
    }

    pub fn connection(&self) -> &ConnectionHandle {
        &self.connection
    }

    pub fn remote(&self) -> std::net::IpAddr {
        self.connection.remote
    }

    /// In a cluster without logins, impersonation would otherwise drop no rights.
    fn has_anonymous_rights(&self) -> bool {
        self.impersonator.is_none() || self.anonymous != Role::Admin
    }

    /// A user with granted roles passes this for reads and writes. [`Caller::require_in`] then decides for each database.
    pub fn may(&self, need: Need) -> bool {
        if self.is_withheld(need) {
            return false;
        }
        (self.has_anonymous_rights() && need.is_met_by(self.anonymous))
            || match &self.principal {
                Principal::Anonymous => false,
                Principal::Member => true,
                Principal::Operator => matches!(need, Need::Status | Need::Admin | Need::IssuerKeys),
                Principal::Issuer(_) => need == Need::IssuerKeys,
                Principal::User { name, role } => {
                    need.is_met_by(*role) || (need.is_met_by(Role::Writer) && self.has_granted_roles(name))
                }
                Principal::Subject(_) => self.mapped_roles().iter().flatten().any(|role| {
                    need.is_met_by(Role::Writer) || Role::granted_as(role).is_some_and(|own| need.is_met_by(own))
                }),
            }
    }

    pub fn may_send_passwords(&self) -> bool {
        self.connection.is_private() || self.client_tls == ClientTls::Insecure
    }

    /// Those that are no user's have brackets, which no user's name can have.
    pub fn name(&self) -> &str {
        match &self.principal {
            Principal::Anonymous => ANONYMOUS,
            Principal::Member => "(member)",
            Principal::Operator => "(operator)",
            Principal::Issuer(_) => "(issuer)",
            Principal::User { name, .. } => name,
            Principal::Subject(bearer) => &bearer.name,
        }
    }

    /// None where the member is too busy.
    pub async fn hash(&self, password: &str) -> Option<PasswordHash> {
        self.authorizer.passwords.hash(password).await
    }

    /// Completes when a stream that is open for long has lost its right.
    pub async fn revoked(self, call: Call, looks_every: Duration) {
        loop {
            tokio::time::sleep(looks_every).await;
            if self.confirm(call).await.and_then(|()| self.check_expiry(call)).is_err() {
                return;
            }
        }
    }
}
