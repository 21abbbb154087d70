'use strict';
// contended_lock.js - workloads for a contended lock.
//
// usage: contended_lock.js hold LIBRARY WAITERS URL...
//        contended_lock.js compete LIBRARY RESOURCE WORKERS SECONDS URL...
//
// hold: holds a lock while WAITERS calls wait for it, until the process is killed.
// compete: workers take turns with each other and with other processes. Prints a line of JSON.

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
  setInterval(() => {}, 1e9); // Keep the process alive, even if the library does not.
  if (waiters > 0) {
    await Promise.race(Array.from({ length: waiters }, () => client.acquire(name)));
    throw new Error('a wait has ended');
  }
}

/** Returns the time on a clock that all processes share. */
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

const [what, ...args] = process.argv.slice(2);
({ hold, compete })[what](...args);
