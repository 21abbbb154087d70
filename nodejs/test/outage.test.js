'use strict';
// The errors of an outage as objects, and an outage while the event loop is blocked.

const assert = require('node:assert/strict');
const { it } = require('node:test');
const { clientOf, RedlockError, serversOf, sleep, until, urlsOf } = require('./support.js');

for (const worker of [false, true]) {
  it(`an error has the votes of each server and each list, with worker: ${worker}`, async (t) => {
    const servers = await serversOf(t, 4);
    const urls = urlsOf(servers);
    const heard = [];
    const onQuorum = (why) => { heard.push(why); };
    const options = { worker, onQuorum, nodeTimeout: 5000, connectTimeout: 20000 };
    const client = clientOf(t, [...urls.slice(0, 3), '|', urls[3]], options);
    await until(() => heard.length === 1);
    await Promise.all([servers[0].kill(), servers[1].kill()]);
    await until(() => heard.length === 2);
    const [first, why] = heard;
    assert.equal(first, undefined);
    assert.ok(why instanceof RedlockError);
    assert.deepEqual([why.lock, why.servers.length, why.servers[0].vote],
      [undefined, 4, 'unreachable']);
    assert.deepEqual(why.lists, [
      { servers: 3, needed: 2, agreed: 1 }, { servers: 1, needed: 1, agreed: 1 },
    ]);
    await assert.rejects(client.acquire('job', { wait: 0 }), { code: 'ENOQUORUM', lock: 'job' });
    await assert.rejects(client.peek('job'), { code: 'ENOQUORUM', lock: 'job' });
  });
}

it('a program that is busy while it connects is still notified of an outage', async (t) => {
  const servers = await serversOf(t, 5);
  for (const server of servers.slice(0, 3)) server.freeze();
  const client = clientOf(t, servers);
  await sleep(100);
  const refused = client.acquire('busy', { wait: 0 });
  await sleep(50);
  for (const end = performance.now() + 2500; performance.now() < end;);
  await assert.rejects(refused, { code: 'ENOQUORUM' });
  for (const server of servers.slice(0, 3)) server.thaw();
  assert.ok((await client.acquire('busy', { quorumWait: Infinity })).held);
});
