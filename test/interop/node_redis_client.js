'use strict';
// A neighbour that takes the lock with node-redis, by hand: SET NX PX on each of several masters, and
// a script that deletes the key if it still has the token.
//
//   node node_redis_client.js RESOURCE TTL_MS HOLD_MS THINK_MS LOG HOST:PORT...
//
// What it writes to LOG is for the judge of the soak: see worker.c there. TERM ends it.

const fs = require('node:fs');
const { randomBytes, randomInt } = require('node:crypto');
const { setTimeout: sleep } = require('node:timers/promises');
const { createClient } = require('redis');

const [resource, ttlText, holdText, thinkText, log, ...addresses] = process.argv.slice(2);
const [ttl, hold, think] = [ttlText, holdText, thinkText].map(Number);
const RELEASE =
  'if redis.call("get", KEYS[1]) == ARGV[1] then return redis.call("del", KEYS[1]) end return 0';
const PAUSE_MS = [50, 250]; // Between two attempts, as others of the kind have it.

const slept = BigInt(process.env.CHAOS_SLEPT_US ?? 0);
const now = () => Number(process.hrtime.bigint() / 1000n + slept);
const journal = fs.openSync(log, 'w');
const say = (word, details = '') =>
  fs.writeSync(journal, `${now()} ${word} 0 ${resource} ${details}\n`);

async function main() {
  const servers = addresses.map((address) => createClient({ url: `redis://${address}` }));
  await Promise.all(servers.map((server) => server.connect()));
  let ending = false;
  process.on('SIGTERM', () => { ending = true; });

  const release = (token) => Promise.all(servers.map((server) =>
    server.eval(RELEASE, { keys: [resource], arguments: [token] })));
  /** Returns until when it is held, or 0. */
  async function acquire(token) {
    const begin = now();
    const answers = await Promise.all(servers.map((server) =>
      server.set(resource, token, { NX: true, PX: ttl })));
    const until = begin + Math.floor(ttl * 990) - 2000;
    const votes = answers.filter((answer) => answer === 'OK').length;
    if (votes > servers.length / 2 && now() < until) return until;
    await release(token);
    return 0;
  }

  while (!ending) {
    const token = randomBytes(16).toString('hex');
    say('try', 'wait=-1');
    let until = 0;
    while (!ending && until === 0) {
      until = await acquire(token);
      if (until === 0) await sleep(randomInt(...PAUSE_MS));
    }
    if (until === 0) {
      say('ended', 'status=TERM');
      break;
    }
    say('won', `until=${until} fence=0 nodes=0 attempts=1 way=node-redis`);
    await sleep(hold);
    say('release');
    await release(token);
    await sleep(randomInt(think + 1));
  }
  await Promise.all(servers.map((server) => server.quit()));
  say('bye');
}

main();
