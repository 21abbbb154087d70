'use strict';
// The arguments of setNodes(), and its signal.

const assert = require('node:assert/strict');
const { describe, it } = require('node:test');
const { clientOf, tempDir, serversOf, together, until } = require('./support.js');

describe('setNodes()', together, () => {
  for (const worker of [false, true]) {
    it(`ends with its signal while the change goes on, with worker: ${worker}`, async (t) => {
      const [first, second] = await serversOf(t, 2);
      await second.kill();
      const both = [first.url, '|', second.url];
      const client = clientOf(t, [first.url], { worker, guard: 'off', reconnectMax: 100 });
      const reason = new Error('enough');
      await assert.rejects(client.setNodes(both, { signal: AbortSignal.abort(reason) }), reason);
      const controller = new AbortController();
      setTimeout(() => controller.abort(reason), 50);
      await assert.rejects(client.setNodes(both, { signal: controller.signal }), reason);
      await second.restart();
      await until(async () => (await client.metrics()).includes(second.address));
    });
  }

  it('has the caller in the stack of a refusal', async (t) => {
    const client = clientOf(t, [`unix://${tempDir}/nobody`]);
    await assert.rejects(client.setNodes(`unix://${tempDir}/other`),
      { code: 'EINVAL', stack: /set_nodes\.test\.js/ });
  });

  it('takes options as its only argument, and then reads the current environment', async (t) => {
    const [server] = await serversOf(t, 1);
    const clients = [false, true].map((worker) => clientOf(t, [server.url], { worker }));
    t.after(() => { delete process.env.REDLOCK_NODES; });
    process.env.REDLOCK_NODES = server.url;
    for (const client of clients) await client.setNodes({ timeout: 20000 });
  });

  it('refuses options that make no sense', async (t) => {
    const nobody = `unix://${tempDir}/nobody`;
    const client = clientOf(t, [nobody]);
    for (const options of [{ timeout: '5s' }, { timeout: -1 }, { signal: 1 }, { wait: 5 }])
      await assert.rejects(client.setNodes(nobody, options), (error) =>
        error.code === 'EINVAL' && error.message.includes(`option ${Object.keys(options)[0]}`));
    await assert.rejects(client.setNodes([1]), { code: 'EINVAL', message: /^servers/ });
  });
});
