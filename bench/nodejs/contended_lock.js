'use strict';
// contended_lock.js - a lock that many want.
//
// usage: contended_lock.js hold LIBRARY WAITERS URL...
//        contended_lock.js compete LIBRARY RESOURCE WORKERS SECONDS URL...
//
// hold: hold a lock, and have so many wait for it, until the process is ended.
// compete: take turns with each other, and with those of other processes. The result is a line of JSON.

const { setTimeout: sleep } = require('node:timers/promises');
const libraries = require('./libraries.js');
const { wait } = require('./driver_protocol.js');

// A worker holds the lock for HOLDS_MS, and wants it again within THINKS_MS.
const HOLDS_MS = 10;
const THINKS_MS = 5;

async function hold(library, waiters, ...urls) {
  const client = await libraries[library]().connect(urls);
  const name = `bench:${process.pid}`;
  await client.acquire(name);
  console.log('held');
  setInterval(() => {}, 1e9); // Whatever the library does, the process goes on.
  if (waiters > 0) {
    await Promise.race(Array.from({ length: waiters }, () => client.acquire(name)));
    throw new Error('a wait has ended');
  }
}

/** By a clock that all processes have in common. */
function momentUs() {
  return Number(process.hrtime.bigint() / 1000n);
}

async function takeTurns(client, name, untilUs) {
  const turns = [];
  while (momentUs() < untilUs) {
    const turn = [momentUs()];
    const lock = await client.acquire(name);
    turn.push(momentUs());
    await sleep(HOLDS_MS);
    turn.push(momentUs());
    await client.release(lock);
    turns.push(turn);
    await sleep(THINKS_MS * Math.random());
  }
  return turns;
}

async function compete(library, name, workers, seconds, ...urls) {
  const client = await libraries[library]().connect(urls);
  wait('begin');
  const untilUs = momentUs() + 1e6 * seconds;
  const all = Array.from({ length: workers }, () => takeTurns(client, name, untilUs));
  const turns = (await Promise.all(all)).flat();
  console.log(JSON.stringify({ errors: 0, turns }));
  await client.close();
}

const [what, ...words] = process.argv.slice(2);
({ hold, compete })[what](...words);
