// report.mjs - writes a report under a lock, so that only one process works on it at a time. The
// report takes 15 seconds. Set REDLOCK_NODES to the URLs of the servers.
import { setTimeout as sleep } from 'node:timers/promises';
import { Redlock } from 'libredlock';

const redlock = new Redlock();
await redlock.using('report', { ttl: 3000 }, async (signal, lock) => {
  for (let page = 1; page <= 15; page++) {
    await sleep(1000, undefined, { signal }); // Rejects as soon as the lock is lost.
    if (!lock.held) break; // After a pause, the signal may fire late. using() reports the loss.
    console.log('page', page);
  }
});
await redlock.close();
