'use strict';
// A client in a worker thread: see remote.js for the other side.

const { workerData } = require('./builtins.js').worker_threads;
const { Client } = require('./client.js');
const { clearTimeout, commonClock, setImmediate, setTimeout, share } = require('./clock.js');
const { Described } = require('./credentials.js');

// The library does not report renewals, so each lease that it renews has a timer to look for them. The other thread learns of a renewal
// within this share of the validity that it knows, or within LOOK_MS if that is longer.
const LOOK_SHARE = 1 / 8, LOOK_MS = 4;
const NEWER_MS = 2;

const { port, ended, slept } = workerData;
share(slept);
const held = new Map(); // Until when, as the other side knows it.
const renewed = new Map(); // Of the leases with the option renew: the timer, once they are held.
const questions = new Map();
let last = 0, [sleptBefore] = slept;

const optionsOf = ({ values, functions }) => ({ ...values, ...Object.fromEntries(functions.map((name) => [name, () => {}])) });

function ask(server) {
  return new Promise((resolve, reject) => {
    questions.set(++last, { resolve, reject });
    port.postMessage(['ask', last, server]);
  });
}

function tellLease(id, more = {}) {
  const until = commonClock() + client.validity(id);
  held.set(id, until);
  port.postMessage(['lease', id, { until, ...more }]);
}

function report(id, event, why, answer) {
  if ((event === 'acquired' || event === 'extended') && why === undefined) {
    tellLease(id, { fence: client.fence(id), permit: client.permit(id), token: client.undisclosedToken(id) });
    if (renewed.has(id)) look(id);
  } else if (held.has(id) && client.ending(id)) { // Before any event that tells of it.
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

function look(id) {
  const time = commonClock(), validity = client.validity(id);
  if (time + validity > held.get(id) + NEWER_MS) tellLease(id);
  clearTimeout(renewed.get(id));
  // Node.js keeps a list for each duration, so they are powers of two.
  const pause = 2 ** Math.floor(Math.log2(Math.max(validity * LOOK_SHARE, LOOK_MS)));
  renewed.set(id, setTimeout(look, pause, id).unref());
}

/** Timers stand still while the computer is suspended, so they are all late afterwards. */
function lookAfterSuspension() {
  if (slept[0] === sleptBefore) return;
  [sleptBefore] = slept;
  for (const [id, timer] of renewed) if (timer) look(id);
}

function forget(id) {
  clearTimeout(renewed.get(id));
  renewed.delete(id);
  held.delete(id);
}

const options = optionsOf(workerData.options);
if (options.credentials) options.credentials = ask;
const client = new Client(workerData.servers, options, report, lookAfterSuspension);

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
    process.env = environment; // A thread has a copy, and the program may have changed its own.
    client.setNodes(id, servers);
  },
};

port.on('message', ([name, ...values]) => {
  if (commands[name]) commands[name](...values);
  else client[name](...values);
});
