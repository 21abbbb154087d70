'use strict';
// Locks keep working in programs that replace the clocks and timers of Node.js, as tests often do.

const assert = require('node:assert/strict');
const { before, describe, it } = require('node:test');
const { clientOf, folder, javascript, startServers, urlsOf } = require('./support.js');

let servers;
let fence;
before(async (t) => {
  servers = await startServers(3);
  const lock = await clientOf(t, servers).acquire('clocks', { fence: true });
  ({ fence } = lock);
  await lock.release();
});

// javascript() has already loaded the package, so load() first removes it from the module cache.
const reload = `
  const load = () => {
    for (const file of Object.keys(require.cache)) delete require.cache[file];
    return require(packagePath);
  };`;

// Each snippet defines load(), which loads the package, and fake(), which replaces the clocks.
const kinds = {
  'as Sinon does': `
    ${reload}
    const fake = () => fakes.fake(globalThis, {});`,
  'as Jest does': `
    const { scope, load: get } = fakes.context();
    const load = () => get(packagePath + '/index.js');
    const fake = () => fakes.fake(scope, { nextTick: true });`,
  'with node:test': `
    ${reload}
    const { mock } = require('node:test');
    const apis = ['setTimeout', 'setInterval', 'setImmediate'];
    const fake = () => {
      try {
        mock.timers.enable({ apis: [...apis, 'Date'] });
      } catch {
        mock.timers.enable(apis); // Node.js 18
      }
    };`,
};
const moments =
  ['before it loads the package', 'before it makes a client', 'while it has a client'];

const program = (kind, when) => `
  const [packagePath, fakesPath, urls, id, earlierFence] = args;
  const fakes = require(fakesPath);
  const { setTimeout: realTimeout } = globalThis;
  const wait = (ms) => new Promise((resolve) => { realTimeout(resolve, ms); });
  const { hrtime } = process;
  ${kinds[kind]}
  if (${when === moments[0]}) fake();
  const { Redlock } = load();
  if (${when === moments[1]}) fake();
  const client = new Redlock(urls);
  await (await client.acquire('other ' + id)).release();
  if (${when === moments[2]}) fake();

  // The wait is longer than two TTLs, so the lock must be renewed.
  const lock = await client.acquire('renewed ' + id, { ttl: 1500, renew: true });
  await wait(4000);
  console.log('renewed:', lock.held);
  await client.acquire('renewed ' + id, { wait: 300 }).catch(({ code }) => console.log(code));
  await lock.release();

  // With no lease to renew, no timer wakes the client, so each call must make progress by itself.
  const [begin] = hrtime();
  for (let i = 0; i < 40; i++) await (await client.acquire('quick ' + id)).release();
  console.log('quick:', hrtime()[0] - begin < 10);

  const fenced = await client.acquire('clocks', { fence: true });
  console.log('fence:', fenced.fence > earlierFence);
  const brief = await client.acquire('brief ' + id, { ttl: 300 });
  await wait(500);
  console.log('expired:', !brief.held, brief.signal.aborted);
  await client.close();
  realTimeout(() => {
    console.log('the process does not exit');
    process.exit();
  }, 2000).unref();`;

describe('clocks and timers are replaced', { concurrency: true }, () => {
  let number = 0;
  for (const kind of Object.keys(kinds)) {
    // Only Jest replaces the clocks before a program can load anything.
    for (const when of kind === 'as Jest does' ? moments : moments.slice(1)) {
      it(`${kind}, ${when}`, { timeout: 60000 }, async () => {
        const args = [folder, require.resolve('./fake_timers.js'), urlsOf(servers).join(),
          String(++number), String(fence)];
        const { status, stdout, stderr } = await javascript(program(kind, when), args).end();
        assert.deepEqual([status, stdout.split('\n')],
          [0, ['renewed: true', 'ETIMEDOUT', 'quick: true', 'fence: true', 'expired: true true']],
          stderr);
      });
    }
  }
});
