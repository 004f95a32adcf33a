//! The connections of a driver with a `neo4j://` address. It follows the rules of Neo4j's drivers.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::net::SocketAddr;
use std::time::Duration;

use kotoba_conformance::tck::Failure;
use kotoba_gateway::cypher::code;
use kotoba_graph::value::Value;
use kotoba_harness::bolt::{Bolt, ROUTE, map, servers_in};
use kotoba_simulator::{elapsed, trace};
use rand::seq::IndexedRandom;

use super::drivers::{CONNECTION_TIMEOUT, Pool, no_server, reset};
use super::session::integer;

pub struct RoutingPool {
    dialled: SocketAddr,
    routers: Vec<SocketAddr>,
    writers: Vec<SocketAddr>,
    expires: Duration,
    connections: BTreeMap<SocketAddr, Bolt>,
    acquired: SocketAddr,
}

impl RoutingPool {
    pub fn new(dialled: SocketAddr) -> Self {
        RoutingPool {
            dialled,
            routers: Vec::new(),
            writers: Vec::new(),
            expires: Duration::ZERO,
            connections: BTreeMap::new(),
            acquired: dialled,
        }
    }

    /// Asks the known routers in their order, and then the dialled address.
    fn refresh_table(&mut self) -> Result<(), Failure> {
        let mut routers = self.routers.clone();
        if !routers.contains(&self.dialled) {
            routers.push(self.dialled);
        }
        let mut refusals = Vec::new();
        for router in routers {
            match self.fetch_table(router) {
                Ok(()) => return Ok(()),
                Err(failure) => refusals.push(format!("{router}: {}", failure.message)),
            }
            self.forget(router);
        }
        Err(no_server(format!("no router answers: {refusals:?}")))
    }

    fn fetch_table(&mut self, router: SocketAddr) -> Result<(), Failure> {
        let request = [self.context(), Value::List(Vec::new()), map([])];
        let (_, answer) = self.connect(router)?.try_ask(ROUTE, &request)?;
        let table @ Value::Map(fields) = &answer["rt"] else {
            panic!("{answer:?}");
        };
        let writers = servers_in(table, "WRITE");
        if writers != self.writers {
            trace(&format!(
                "{router} names the writers {writers:?} to the driver of {}",
                self.dialled
            ));
        }
        self.writers = writers;
        self.routers = servers_in(table, "ROUTE");
        self.expires = elapsed() + Duration::from_secs(integer(&fields["ttl"]) as u64);
        Ok(())
    }

    fn context(&self) -> Value {
        map([("address", Value::String(self.dialled.to_string()))])
    }

    fn connect(&mut self, address: SocketAddr) -> Result<&mut Bolt, Failure> {
        let hello = map([("routing", self.context())]);
        Ok(match self.connections.entry(address) {
            Entry::Occupied(open) => open.into_mut(),
            Entry::Vacant(place) => place.insert(Bolt::try_connect_as_driver(address, hello, CONNECTION_TIMEOUT)?),
        })
    }

    fn forget(&mut self, address: SocketAddr) {
        self.routers.retain(|router| *router != address);
        self.writers.retain(|writer| *writer != address);
        self.connections.remove(&address);
    }
}

impl Pool for RoutingPool {
    fn acquire(&mut self) -> Result<&mut Bolt, Failure> {
        let is_new = self.expires.is_zero();
        if self.writers.is_empty() || self.routers.is_empty() || self.expires <= elapsed() {
            self.refresh_table()?;
        }
        // The promise is made to a driver that has been in use. No server can shorten a first dial of a paused member.
        if is_new {
            for server in [self.routers.clone(), self.writers.clone()].concat() {
                self.connect(server)?;
            }
        }
        while let Some(&writer) = self.writers.choose(&mut rand::rng()) {
            if self.connect(writer).is_ok() {
                self.acquired = writer;
                return self.connect(writer);
            }
            self.forget(writer);
        }
        Err(no_server("no writer of the routing table answers".to_owned()))
    }

    fn note_failure(&mut self, failure: &Failure) {
        let bolt = self.connections.get_mut(&self.acquired).unwrap();
        if failure.code == code::UNAVAILABLE || !reset(bolt, failure) {
            self.forget(self.acquired);
        }
    }
}
