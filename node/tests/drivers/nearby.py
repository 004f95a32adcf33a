"""Writes a node through a routing driver, and reads it back at the level read-your-writes. Prints the hosts that answered.

Usage: nearby.py HOST HOST=IP.... The pairs stand in for the DNS of Kubernetes, which this machine does not use.
"""
import sys
from collections.abc import Iterator

from neo4j import Address, GraphDatabase, RoutingControl

IPS = dict(pair.split("=") for pair in sys.argv[2:])
HOSTS = {ip: host for host, ip in IPS.items()}


def resolve(address: Address) -> Iterator[tuple[str, int]]:
    yield IPS[address.host], 7687


with GraphDatabase.driver(f"neo4j://{sys.argv[1]}?consistency=read-your-writes", resolver=resolve) as driver:
    written = driver.execute_query("CREATE (:Nearby)")
    read = driver.execute_query("MATCH (n:Nearby) RETURN count(n)", routing_=RoutingControl.READ)
    print(HOSTS[written.summary.server.address.host], HOSTS[read.summary.server.address.host], read.records[0][0])
