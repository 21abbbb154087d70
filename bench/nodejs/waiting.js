'use strict';
// waiting.js - the memory of a process in which many locks wait for one name. The result is a line
// of JSON, with the greatest resident size during five seconds of waiting.
//
// usage: waiting.js COUNT plain|onWaiting URL...
//
// Use only test servers, because the restart guard is off. REDLOCK_PACKAGE is the directory of the
// package, by default build/nodejs.

const path = require('node:path');
const { setTimeout: sleep } = require('node:timers/promises');

const folder = process.env.REDLOCK_PACKAGE ?? path.join(__dirname, '../../build/nodejs');
const { Redlock } = require(path.resolve(folder));

const WAIT_MS = 5000;

async function main([count, manner, ...urls]) {
  if (!(count > 0) || !['plain', 'onWaiting'].includes(manner) || urls.length === 0) {
    console.error('usage: waiting.js COUNT plain|onWaiting URL...');
    process.exit(2);
  }
  const client = new Redlock(urls, { guard: 'off' });
  const name = `waiting ${process.pid}`;
  await client.acquire(name, { ttl: 60000, renew: true, wait: 10000 });

  let notices = 0;
  const options = manner === 'onWaiting' ? { onWaiting: () => { notices++; } } : {};
  const waits = Array.from({ length: Number(count) }, () => client.acquire(name, options));
  await sleep(WAIT_MS);

  const rssMiB = Math.round(process.resourceUsage().maxRSS / 1024);
  console.log(JSON.stringify({ waiting: waits.length, notices, rssMiB }));
  process.exit();
}

main(process.argv.slice(2));
