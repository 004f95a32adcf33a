// What a program expects of the official JavaScript driver.
const assert = require('node:assert')
const { once } = require('node:events')
const neo4j = require('neo4j-driver')

async function main () {
  const routed = neo4j.driver(`neo4j://${process.argv[2]}`, neo4j.auth.basic('any', 'login'))
  const direct = neo4j.driver(`bolt://${process.argv[3]}`, undefined, { disableLosslessIntegers: true })
  const one = async (driver, text, parameters) => (await driver.executeQuery(text, parameters)).records[0]

  const { Date, DateTime, Duration, LocalTime, Point } = neo4j.types
  for (const v of [true, neo4j.int('9007199254740993'), 1.5, 'größe 😀', ['a'], new Date(1815, 12, 10), new LocalTime(1, 2, 3, 4),
    new DateTime(2024, 7, 1, 12, 30, 15, 5, 7200, 'Europe/Berlin'), new Duration(1, 2, 3, 4), new Point(neo4j.int(7203), 1.5, 2.5)]) {
    assert.equal(String((await one(routed, 'CREATE (n {v: $v}) RETURN n', { v })).get('n').properties.v), String(v))
  }
  // The values keep their types only over Bolt 6.1.
  const typed = '[vector([1.5], 1, FLOAT32), uuid(1, 2)]'
  const id = '00000000-0000-0001-0000-000000000002'
  const wanted = neo4j.vector ? [neo4j.vector(Float32Array.of(1.5)), neo4j.uuid(id)] : [[1.5], id]
  const compared = await one(routed, `RETURN ${typed}, $wanted = ${typed}`, { wanted })
  assert.deepStrictEqual([compared.get(0).map(String), compared.get(1)], [wanted.map(String), Boolean(neo4j.vector)])
  const path = (await one(direct, 'CREATE p = (:A)-[:T]->(:B)<-[:U]-(:C) RETURN p')).get('p')
  assert.deepEqual(path.segments.map(hop => hop.relationship.start === hop.start.identity), [true, false])
  assert.ok(Number.isSafeInteger(path.end.identity) && path.end.elementId === String(path.end.identity))
  assert.deepEqual((await one(direct, 'MATCH (n) WHERE id(n) = $id RETURN labels(n)', { id: path.end.identity })).get(0), ['C'])
  await assert.rejects(routed.executeQuery('RETURN'), { code: 'Neo.ClientError.Statement.SyntaxError' })

  const writer = routed.session()
  await writer.run('CREATE (:Marked)')
  const reader = direct.session({ bookmarks: writer.lastBookmarks(), fetchSize: 10 })
  assert.equal((await reader.run('MATCH (n:Marked) UNWIND range(1, 95) AS i RETURN i')).records.length, 95)
  await Promise.all([writer.close(), reader.close()])

  const payer = routed.session()
  // Another client changes what the transaction reads after its batches.
  await assert.rejects(payer.executeWrite(async tx => {
    await tx.run("CALL apoc.periodic.iterate('UNWIND range(1, 10) AS i RETURN i', 'CREATE (:Payment)', {})")
    await tx.run('MATCH (r:Rate) RETURN count(r)')
    await one(direct, 'CREATE (:Rate)')
    await tx.run('CREATE (:Receipt)')
  }), { code: 'Neo.DatabaseError.Statement.ExecutionFailed' })
  assert.equal((await one(direct, 'MATCH (p:Payment) RETURN count(p)')).get(0), 10)

  await one(direct, 'CREATE CONSTRAINT mail FOR (p:Person) REQUIRE p.mail IS UNIQUE')
  await one(direct, 'CREATE DATABASE shop WAIT')
  const dropping = await payer.beginTransaction()
  assert.equal((await dropping.run('DROP CONSTRAINT mail')).summary.counters.updates().constraintsRemoved, 1)
  await dropping.run('DROP DATABASE shop')
  await dropping.rollback()
  await payer.close()
  assert.equal((await one(direct, 'SHOW CONSTRAINTS YIELD name')).get(0), 'mail')
  assert.equal((await one(direct, 'USE shop RETURN 1')).get(0), 1)

  const countUp = 'MERGE (c:Counter) SET c.n = coalesce(c.n, 0) + 1 RETURN c.n'
  const counts = await Promise.all([one(routed, countUp), one(routed, countUp)])
  assert.deepEqual(counts.map(count => count.get(0).toNumber()).sort(), [1, 2])
  const diallers = process.argv.slice(2).flatMap(address =>
    ['neo4j', undefined].map(database => ({ driver: neo4j.driver(`neo4j://${address}`), database })))
  // A driver trusts the name that it has learnt only while it has a connection, so each gets one to two members.
  for (const { driver, database } of diallers) {
    const sessions = [driver.session({ database }), driver.session({ database })]
    for (const opened of sessions) await opened.beginTransaction()
    for (const opened of sessions) await opened.close()
  }
  const [session, attempts] = [routed.session(), []]
  const last = await session.executeWrite(async tx => {
    attempts.push((await tx.run(countUp)).summary.server.address)
    if (attempts.length === 1) {
      console.log('kill', attempts[0])
      await once(process.stdin, 'data')
      process.stdin.destroy()
    }
    return (await tx.run(countUp)).records[0].get(0).toNumber()
  })
  assert.ok(last === 4 && attempts.at(-1) !== attempts[0], `${last} by ${attempts}`)
  await session.close()
  for (const { driver, database } of diallers) {
    await driver.executeQuery('RETURN 1', {}, { database })
    await driver.close()
  }
  await Promise.all([routed.close(), direct.close()])
  console.log('done')
}

main().catch(error => {
  console.error(error)
  process.exit(1)
})
