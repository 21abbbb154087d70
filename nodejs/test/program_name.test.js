'use strict';
// The name under which `redlock status` shows a program.

const assert = require('node:assert/strict');
const { describe, it } = require('node:test');
const { javascript, serversOf, together } = require('./support.js');

describe('code on the command line', together, () => {
  for (const worker of [false, true]) {
    it(`is not named after its first argument, with worker: ${worker}`, async (t) => {
      const [server] = await serversOf(t, 1);
      const program = javascript(`
        await new Redlock([args[1]], { worker: ${worker} }).peek('any');
        console.log('connected');
        process.stdin.resume();`, ['secret', server.url]);
      t.after(() => program.child.kill());
      await program.waitForOutput('connected');
      assert.match(await server.ask('CLIENT', 'LIST'), /\/for=node\//);
    });
  }
});
