'use strict';
// The address of a Sentinel is recognised as one, and the error says what to list instead.

const assert = require('node:assert/strict');
const fs = require('node:fs');
const path = require('node:path');
const { spawn } = require('node:child_process');
const { it } = require('node:test');
const { clientOf, place, until } = require('./support.js');

it('gives directions to those who list a Sentinel', async (t) => {
  const socket = path.join(place, 'sentinel');
  const configuration = `${socket}.conf`;
  fs.writeFileSync(configuration, `port 0\nunixsocket ${socket}\n`);
  const sentinel = spawn(
    'setpriv', ['--pdeathsig', 'KILL', 'redis-server', configuration, '--sentinel'],
    { stdio: 'ignore' });
  t.after(() => sentinel.kill('SIGKILL'));

  const client = clientOf(t, [`unix://${socket}`]);
  const message = await until(async () => {
    const error = await client.acquire('job', { wait: 0 }).catch((why) => why);
    return /is a Sentinel/.test(error.message) && error.message;
  });
  assert.match(message, /keeps no locks\. Next: list masters that share nothing/);
});
