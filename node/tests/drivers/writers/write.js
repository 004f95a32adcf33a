// Writes through the JavaScript driver with its default settings, until the input ends. README.md describes the arguments.
const { setTimeout: sleep } = require('node:timers/promises')
const neo4j = require('neo4j-driver')

const database = 'neo4j'
const PAUSE_BETWEEN_WRITES_MS = 400
const HURRY_MS = 2000
const [statement, styles, ...clients] = process.argv.slice(2)
let hurryUntil = 0

async function write (driver, style, key) {
  if (style === 'query') {
    console.log('committing', key)
    await driver.executeQuery(statement, { key }, { database })
    return
  }
  const session = driver.session({ database })
  try {
    await session.executeWrite(async transaction => {
      await transaction.run(statement, { key })
      await sleep(Number(style))
      console.log('committing', key)
    })
  } finally {
    await session.close()
  }
}

async function keepWriting (driver, client, style) {
  for (let number = 0; ; number++) {
    const key = `${client}/${style}/${number}`
    try {
      await write(driver, style, key)
      console.log('acknowledged', key)
    } catch (error) {
      console.log('failed', key, error.name, error.code, error.message.replaceAll('\n', ' '))
    }
    if (performance.now() > hurryUntil) await sleep(PAUSE_BETWEEN_WRITES_MS)
  }
}

for (const argument of clients) {
  const [client, address] = argument.split('=')
  const driver = neo4j.driver(address)
  for (const style of styles.split(',')) keepWriting(driver, client, style)
}
process.stdin.on('data', () => { hurryUntil = performance.now() + HURRY_MS })
process.stdin.on('end', () => process.exit(0))
