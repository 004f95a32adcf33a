"""Creates the indexes of all of cartography's models, and then loads and cleans up a sample of an AWS account."""

from typing import Any

import neo4j
from cartography.client.core.tx import ensure_indexes, ensure_indexes_for_matchlinks
from cartography.config import Config
from cartography.intel import create_indexes
from cartography.intel.aws import organizations
from cartography.intel.aws.ec2 import vpc
from cartography.models.core.nodes import CartographyNodeSchema
from cartography.models.core.relationships import CartographyRelSchema
from cartography.models.introspection import iter_model_classes
from steps import ADDRESS, run, same

URI = f"bolt://{ADDRESS}"
ACCOUNT = "000000000001"
REGION = "eu-west-1"

session = neo4j.GraphDatabase.driver(URI, notifications_min_severity="OFF").session()


def all_indexes_are_created() -> None:
    create_indexes.run(session, Config(URI))
    for model in iter_model_classes():
        if issubclass(model, CartographyNodeSchema):
            ensure_indexes(session, model())
        elif issubclass(model, CartographyRelSchema) and model().source_node_matcher:
            ensure_indexes_for_matchlinks(session, model())
    session.run("CALL db.awaitIndexes(300)").consume()
    indexes = "SHOW INDEXES YIELD type, entityType, state WHERE type = 'RANGE' RETURN entityType, state, count(*)"
    same(sorted(session.run(indexes).values()), [["NODE", "ONLINE", 3664], ["RELATIONSHIP", "ONLINE", 49]])


def sync(numbers: range, update_tag: int) -> None:
    """Does what cartography's sync of VPCs does after it has fetched them from AWS."""
    parameters = {"UPDATE_TAG": update_tag, "AWS_ID": ACCOUNT}
    fetched: list[dict[str, Any]] = [
        {"VpcId": f"vpc-{n}", "State": "available", "CidrBlockAssociationSet": [{"CidrBlock": f"10.{n}.0.0/16"}]}
        for n in numbers
    ]
    vpcs, blocks, _ = vpc.transform_vpc_data(fetched, REGION)
    organizations.load_aws_accounts(session, {"sample": ACCOUNT}, update_tag, parameters)
    vpc.load_ec2_vpcs(session, vpcs, REGION, ACCOUNT, update_tag)
    vpc.load_ipv4_cidr_blocks(session, blocks, REGION, ACCOUNT, update_tag)
    vpc.cleanup(session, parameters)


def stored_vpcs() -> list[list[Any]]:
    query = """MATCH (:AWSAccount {id: $account})-[:RESOURCE]->(v:AWSVpc)-[:BLOCK_ASSOCIATION]->(b:AWSCidrBlock)
               RETURN v.id, b.cidr_block, v.lastupdated"""
    return sorted(session.run(query, account=ACCOUNT).values())


def a_sample_is_loaded() -> None:
    sync(range(200), update_tag=1)
    same(stored_vpcs(), sorted([f"vpc-{n}", f"10.{n}.0.0/16", 1] for n in range(200)))


def the_next_sync_removes_what_is_gone() -> None:
    sync(range(150, 250), update_tag=2)
    same(stored_vpcs(), sorted([f"vpc-{n}", f"10.{n}.0.0/16", 2] for n in range(150, 250)))
    same(session.run("MATCH (v:AWSVpc) RETURN count(v)").value(), [100])


run(all_indexes_are_created, a_sample_is_loaded, the_next_sync_removes_what_is_gone)
