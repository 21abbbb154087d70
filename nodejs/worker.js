'use strict';
// A client in a worker thread: see remote.js for the other side.

const { workerData } = require('node:worker_threads');
const { Client } = require('./client.js');
const { commonClock, setImmediate, setTimeout, share } = require('./clock.js');

const LOOK_MS = 5; // So long after a renewal, the other thread knows of it.
const NEWER_MS = 2;

const { port, ended, slept } = workerData;
share(slept);
const held = new Map(); // Until when, as the other side knows it.
const questions = new Map();
let last = 0, looks = false;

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
    tellLease(id, { fence: client.fence(id), permit: client.permit(id), token: client.token(id) });
  } else if (held.has(id) && client.ending(id)) { // Before any event that tells of it.
    held.delete(id);
    port.postMessage(['lease', id, { until: 0, token: undefined, fence: 0, permit: -1, ending: client.ending(id) }]);
  }
  port.postMessage(['event', id, event, why, answer]);
  if (event === 'closed' || event === 'broken') port.close();
}

/** The library does not report renewals. */
function look() {
  looks = false;
  for (const [id, until] of held) {
    if (commonClock() + client.validity(id) > until + NEWER_MS) tellLease(id);
  }
}

const options = optionsOf(workerData.options);
if (options.credentials) options.credentials = ask;
const client = new Client(workerData.servers, options, report, () => {
  if (looks || held.size === 0) return;
  looks = true;
  setTimeout(look, LOOK_MS);
});

const commands = {
  begin: (id, what, names, lock) => client.begin(id, what, names, optionsOf(lock)),
  answer: (question, secret, why) => {
    const { resolve, reject } = questions.get(question);
    questions.delete(question);
    if (secret) resolve(secret);
    else reject(new Error(why));
  },
  act: (id, what) => {
    if (what === 'release') held.delete(id);
    client.act(id, what);
  },
  drop: (id) => {
    held.delete(id);
    client.drop(id);
  },
  setNodes: (id, servers, environment) => {
    process.env = environment; // A thread has a copy, and the program may have changed its own.
    client.setNodes(id, servers);
  },
  // What was sent last has left after another turn of the loop: TLS sends once in each.
  closeNow: () => setImmediate(() => {
    client.closeNow();
    setImmediate(() => {
      Atomics.store(ended, 0, 1);
      Atomics.notify(ended, 0);
    });
  }),
};

port.on('message', ([name, ...values]) => {
  if (commands[name]) commands[name](...values);
  else client[name](...values);
});
