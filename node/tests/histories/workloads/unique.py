"""Claims a few keys with MERGE and CREATE under a unique constraint, and deletes the claims again."""

from random import Random

from checks import unique
from checks.unique import CONSTRAINT_VIOLATED, Action, Claim
from client import Client, Statements
from history import Outcome, Transaction

KEYS = 4
# MERGE is serializable even without the constraint, so only CREATE shows that the constraint is enforced.
STATEMENTS: dict[Action, str] = {
    "merge": "MERGE (c:Claim {key: $key}) ON CREATE SET c.holder = $id RETURN collect(c.holder) AS holders",
    "create": "CREATE (c:Claim {key: $key, holder: $id}) RETURN [c.holder] AS holders",
    "delete": """MATCH (c:Claim {key: $key}) WITH c, c.holder AS holder
        FOREACH (_ IN CASE WHEN holder = $target THEN [1] ELSE [] END | DELETE c)
        RETURN collect(holder) AS holders""",
    "seek": "MATCH (c:Claim {key: $key}) RETURN collect(c.holder) AS holders",
    "scan": "MATCH (c:Claim) WHERE c.key + 0 = $key RETURN collect(c.holder) AS holders",
}
ACTIONS: list[Action] = ["merge", "merge", "merge", "create", "delete", "delete", "delete", "seek", "scan"]


class Claims:
    name = "unique"
    setup = ["CREATE CONSTRAINT claim_key IF NOT EXISTS FOR (c:Claim) REQUIRE c.key IS UNIQUE"]
    kinds = ["new holder", "existing holder", "deletion"]
    check = staticmethod(unique.check)

    def __init__(self) -> None:
        self._last_seen: dict[int, int] = {}

    def transact(self, client: Client, random: Random) -> Transaction[Claim]:
        claim = Claim(random.choice(ACTIONS), random.randrange(KEYS))
        if claim.action == "delete":
            claim.target = self._last_seen.get(claim.key)
        return self._attempt(client, claim, random.random() < 0.5)

    def read_all(self, client: Client) -> bool:
        actions: list[Action] = ["seek", "scan"]
        claims = [Claim(action, key) for key in range(KEYS) for action in actions]
        return all(self._attempt(client, claim, False).outcome is Outcome.COMMITTED for claim in claims)

    def _attempt(self, client: Client, claim: Claim, explicit: bool) -> Transaction[Claim]:
        def run(statements: Statements) -> None:
            claim.holders = statements.run(STATEMENTS[claim.action], key=claim.key, target=claim.target).row["holders"]

        refusal = CONSTRAINT_VIOLATED if claim.action == "create" else None
        transaction = client.attempt(self.name, claim, explicit, run, refusal)
        if transaction.outcome is Outcome.COMMITTED and claim.holders:
            self._last_seen[claim.key] = claim.holders[0]
        return transaction

    def kind_of(self, transaction: Transaction[Claim]) -> str:
        claim = transaction.operation
        if not claim.holders:
            return "no holder"
        if claim.target in claim.holders:
            return "deletion"
        return "new holder" if transaction.id in claim.holders else "existing holder"
