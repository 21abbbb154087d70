'use strict';
// A client in a worker thread: see remote.js for the other side.

const { workerData } = require('./builtins.js').worker_threads;
const { Client } = require('./client.js');
const { clearTimeout, commonClock, setImmediate, setTimeout, share } = require('./clock.js');
const { Described } = require('./credentials.js');

// The library does not report renewals, so a timer polls each lease that is being renewed. The main thread learns of a
// renewal within this fraction of the remaining validity, or within POLL_MIN_MS if that is longer.
const POLL_FRACTION = 1 / 8, POLL_MIN_MS = 4;
const NEWER_MS = 2;

const { port, ended, slept } = workerData;
share(slept);
const held = new Map(); // The expiry time of each lease, as last sent to the main thread.
const renewed = new Map(); // The leases with the renew option, each with its polling timer once it is held.
const questions = new Map();
let last = 0, [sleptBefore] = slept;

const optionsOf = ({ values, functions }) => ({ ...values, ...Object.fromEntries(functions.map((name) => [name, () => {}])) });

function ask(server) {
  return new Promise((resolve, reject) => {
    questions.set(++last, { resolve, reject });
    port.postMessage(['ask', last, server]);
  });
}

function sendLease(id, more = {}) {
  const until = commonClock() + client.validity(id);
  held.set(id, until);
  port.postMessage(['lease', id, { until, ...more }]);
}

function report(id, event, why, answer) {
  if ((event === 'acquired' || event === 'extended') && why === undefined) {
    sendLease(id, { fence: client.fence(id), permit: client.permit(id), token: client.undisclosedToken(id) });
    if (renewed.has(id)) poll(id);
  } else if (held.has(id) && client.ending(id)) { // Update the cached state before sending the event.
    forget(id);
    port.postMessage(['lease', id, { until: 0, token: undefined, fence: 0, permit: -1, ending: client.ending(id) }]);
  }
  port.postMessage(['event', id, event, why, answer]);
  if (event === 'closed' || event === 'broken') end();
}

/** Wakes a program that waits to exit. TLS sends once in each turn of the loop, so the last requests may need another one. */
function end() {
  port.close();
  setImmediate(() => {
    Atomics.store(ended, 0, 1);
    Atomics.notify(ended, 0);
  });
}

function poll(id) {
  const time = commonClock(), validity = client.validity(id);
  if (time + validity > held.get(id) + NEWER_MS) sendLease(id);
  clearTimeout(renewed.get(id));
  // Node.js keeps a timer list for each distinct duration, so round to a power of two.
  const pause = 2 ** Math.floor(Math.log2(Math.max(validity * POLL_FRACTION, POLL_MIN_MS)));
  renewed.set(id, setTimeout(poll, pause, id).unref());
}

/** Timers stop while the computer is suspended, so they are all late afterwards. */
function pollAfterSuspension() {
  if (slept[0] === sleptBefore) return;
  [sleptBefore] = slept;
  for (const [id, timer] of renewed) if (timer) poll(id);
}

function forget(id) {
  clearTimeout(renewed.get(id));
  renewed.delete(id);
  held.delete(id);
}

const options = optionsOf(workerData.options);
if (options.credentials) options.credentials = ask;
const client = new Client(workerData.servers, options, report, pollAfterSuspension);

const commands = {
  begin: (id, what, names, lock) => {
    if (lock.values.renew) renewed.set(id, undefined);
    client.begin(id, what, names, optionsOf(lock));
  },
  answer: (question, secret) => {
    const { resolve, reject } = questions.get(question);
    questions.delete(question);
    if (secret.why === undefined) resolve(secret);
    else reject(new Described(secret.why));
  },
  act: (id, what) => {
    if (what === 'release') forget(id);
    client.act(id, what);
  },
  drop: (id) => {
    forget(id);
    client.drop(id);
  },
  setNodes: (id, servers, environment) => {
    process.env = environment; // A worker has its own copy of the environment, which may be out of date.
    client.setNodes(id, servers);
  },
};

port.on('message', ([name, ...values]) => {
  if (commands[name]) commands[name](...values);
  else client[name](...values);
});
