'use strict';
// The warning for a program that waits for itself. It comes after half a minute, so these tests backdate the wait.

const assert = require('node:assert/strict');
const path = require('node:path');
const { it } = require('node:test');

const folder = path.dirname(require.resolve(process.env.REDLOCK_PACKAGE ?? '../../build/nodejs'));
const { now } = require(path.join(folder, 'clock.js'));
const { Watch } = require(path.join(folder, 'watch.js'));

function warningsBehind(t, permit, heldMs) {
  const { mock } = t.mock.method(process, 'emitWarning', () => {});
  const holder = { name: 'job', grantedAt: now() - heldMs, held: true, permit };
  new Watch(() => [holder]).on({ code: 'EHELD', lock: 'job' }, now() - 40000);
  return mock.calls.map((call) => call.arguments[0]);
}

it('a long wait behind one lease of the same client is reported', (t) => {
  assert.match(warningsBehind(t, -1, 50000).join(), /release the lock first/);
});

it('a wait for a semaphore whose permits the client holds is not reported', (t) => {
  assert.deepEqual(warningsBehind(t, 0, 50000), []);
});

it('a wait in a queue that is moving is not reported', (t) => {
  assert.deepEqual(warningsBehind(t, -1, 100), []);
});
