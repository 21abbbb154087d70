'use strict';
// Programs, mostly tests, that put other clocks and timers in the place of those of Node.js.

const assert = require('node:assert/strict');
const path = require('node:path');
const { before, describe, it } = require('node:test');
const { clientOf, javascript, startServers, urlsOf } = require('./support.js');

const folder = path.dirname(require.resolve(process.env.REDLOCK_PACKAGE ?? '../../build/nodejs'));

let servers;
let fence;
before(async (t) => {
  servers = await startServers(3);
  const lock = await clientOf(t, servers).acquire('clocks', { fence: true });
  ({ fence } = lock);
  await lock.release();
});

// The package is loaded once more, after what has been done to the clocks.
const loadAnew = `
  const load = () => {
    for (const file of Object.keys(require.cache)) delete require.cache[file];
    return require(words[0]);
  };`;

// Each way to replace the clocks: how the package is loaded, and what is done to the clocks.
const kinds = {
  'as Sinon does': `
    ${loadAnew}
    const fake = () => fakes.fake(globalThis, {});`,
  'as Jest does': `
    const { scope, load: get } = fakes.context();
    const load = () => get(words[0] + '/index.js');
    const fake = () => fakes.fake(scope, { nextTick: true });`,
  'with node:test': `
    ${loadAnew}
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
const whens = ['before it loads the package', 'before it makes a client', 'while it has a client'];

const program = (kind, when) => `
  const fakes = require(words[1]);
  const { setTimeout: realTimeout } = globalThis;
  const wait = (ms) => new Promise((resolve) => { realTimeout(resolve, ms); });
  const { hrtime } = process;
  ${kinds[kind]}
  if (${when === whens[0]}) fake();
  const { Redlock } = load();
  if (${when === whens[1]}) fake();
  const client = new Redlock(words[2]);
  await (await client.acquire('other ' + words[3])).release();
  if (${when === whens[2]}) fake();

  // Longer than two leases.
  const lock = await client.acquire('renewed ' + words[3], { ttl: 1500, renew: true });
  await wait(4000);
  console.log('renewed:', lock.held);
  await client.acquire('renewed ' + words[3], { wait: 300 }).catch(({ code }) => console.log(code));
  await lock.release();

  // Nothing else wakes this client.
  const [begin] = hrtime();
  for (let i = 0; i < 40; i++) await (await client.acquire('quick ' + words[3])).release();
  console.log('quick:', hrtime()[0] - begin < 10);

  const fenced = await client.acquire('clocks', { fence: true });
  console.log('fence:', fenced.fence > words[4]);
  const end = await client.acquire('ends ' + words[3], { ttl: 300 });
  await wait(500);
  console.log('ends:', !end.held, end.signal.aborted);
  await client.close();
  realTimeout(() => {
    console.log('does not end');
    process.exit();
  }, 2000).unref();`;

describe('clocks and timers are replaced', { concurrency: true }, () => {
  let number = 0;
  for (const kind of Object.keys(kinds)) {
    // Only Jest does so before a program can load anything.
    for (const when of kind === 'as Jest does' ? whens : whens.slice(1)) {
      it(`${kind}, ${when}`, { timeout: 60000 }, async () => {
        const words = [folder, require.resolve('./fake_timers.js'), urlsOf(servers).join(),
          String(++number), String(fence)];
        const { status, said, complained } = await javascript(program(kind, when), words).end();
        assert.deepEqual([status, said.split('\n')],
          [0, ['renewed: true', 'ETIMEDOUT', 'quick: true', 'fence: true', 'ends: true true']],
          complained);
      });
    }
  }
});
