'use strict';
// usage: node busy_program.js PACKAGE URL socket|immediate BLOCK_MS
//
// Holds five renewing locks with the default TTL, and blocks the event loop again and again in that kind of callback.
// Prints the code with which each lock's signal was aborted, or "ok".

const net = require('node:net');
const { once } = require('node:events');
const { setTimeout: sleep } = require('node:timers/promises');

const [folder, url, callback, blockMs] = process.argv.slice(2);
const { Redlock } = require(folder);

const block = (ms) => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);

async function main() {
  const listener = net.createServer().listen(0, '127.0.0.1');
  await once(listener, 'listening');
  const sender = net.connect({ host: '127.0.0.1', port: listener.address().port, noDelay: true });
  const [receiver] = await once(listener, 'connection');
  const turns = {
    immediate: () => new Promise(setImmediate),
    socket: () => {
      setImmediate(block, 25); // A reply from a nearby server arrives before the next poll.
      sender.write('x');
      return once(receiver, 'data');
    },
  };

  const client = new Redlock([url], { worker: false });
  const signals = [];
  for (let i = 0; i < 5; i++) {
    signals.push((await client.acquire(`busy ${process.pid} ${i}`)).signal);
    await sleep(620); // The renewals fall due in different turns.
  }
  for (let ms = 0; ms < 18000; ms += Number(blockMs)) {
    await turns[callback]();
    block(Number(blockMs));
  }
  await sleep(400);
  console.log(signals.map(({ reason }) => reason?.code ?? 'ok').join(' '));
  process.exit();
}

main();
