// Runs the steps of a check in order. A failed step does not end the check, so one run shows every difference.

const ADDRESS = process.argv[2];

/** Runs each method of `steps`, and then `close`, which must end the connections that keep the process alive. */
async function run(steps, close) {
  for (const [name, step] of Object.entries(steps)) {
    try {
      await step();
      console.log(`ok: ${name}`);
    } catch (error) {
      const place = error.stack?.match(/check\.js:\d+/)?.[0] ?? "an unknown line";
      console.log(`FAILED: ${name}, at ${place}\n${error.message}`);
      process.exitCode = 1;
    }
  }
  await close();
}

module.exports = { ADDRESS, run };
