'use strict';
// cycles.js - measures one library. Each of IN_FLIGHT workers repeatedly acquires and releases its
// own lock. The result is a line of JSON, with figures named as in redlock-bench.
//
// usage: cycles.js LIBRARY IN_FLIGHT SECONDS WARM_UP_SECONDS URL...
//        cycles.js             lists the libraries that are installed
//
// The warm-up is for the JIT compiler. To run this without bench.py, for example under a profiler,
// redirect its input from /dev/null.

const libraries = require('./libraries.js');
const { wait } = require('./driver_protocol.js');

const AFTER_ERROR_MS = 1; // Keeps a worker that fails immediately from starving the event loop.

/** Runs the workers for @seconds, and waits for their last cycles to finish. */
async function run(client, inFlight, seconds) {
  const acquiresMs = [];
  const errors = [];
  let cycles = 0;
  const cpu = process.cpuUsage();
  const beginMs = performance.now();
  const endMs = beginMs + 1000 * seconds;

  async function work(name) {
    for (let startMs; (startMs = performance.now()) < endMs; ) {
      try {
        const lock = await client.acquire(name);
        acquiresMs.push(performance.now() - startMs);
        await client.release(lock);
        cycles++;
      } catch (error) {
        errors.push(error.message);
        await new Promise((resolve) => setTimeout(resolve, AFTER_ERROR_MS));
      }
    }
  }

  const names = Array.from({ length: inFlight }, (_, i) => `bench:${process.pid}:${i}`);
  await Promise.all(names.map(work));
  const { user, system } = process.cpuUsage(cpu);
  return { acquiresMs, errors, cycles, tookMs: performance.now() - beginMs, cpuUs: user + system };
}

function figuresOf({ acquiresMs, cycles, tookMs, cpuUs }) {
  const sorted = Float64Array.from(acquiresMs).sort();
  const rankUs = (share) => 1000 * sorted[Math.floor((sorted.length - 1) * share)];
  return {
    acquire_p50_us: rankUs(0.5),
    acquire_p99_us: rankUs(0.99),
    cycles_per_s: (1000 * cycles) / tookMs,
    client_cpu_us_per_cycle: cpuUs / cycles,
    rss_mib: process.memoryUsage.rss() / 2 ** 20,
  };
}

async function measure(name, inFlight, seconds, warmUp, urls) {
  const { connect, versions } = libraries[name]();
  const client = await connect(urls);
  await run(client, inFlight, warmUp);
  wait('begin');
  const done = await run(client, inFlight, seconds);
  wait('end');
  const result = {
    versions: { 'Node.js': process.versions.node, ...versions },
    cycles: done.cycles,
    errors: done.errors.length,
    first_error: done.errors[0] ?? '',
    figures: done.cycles > 0 ? figuresOf(done) : {},
  };
  console.log(JSON.stringify(result));
  await client.close();
}

function list() {
  for (const [name, load] of Object.entries(libraries)) {
    try {
      load();
      console.log(name);
    } catch (error) {
      console.error(`left out: ${name}: ${error.message.split('\n')[0]}`);
    }
  }
}

const [name, inFlight, seconds, warmUp, ...urls] = process.argv.slice(2);
if (name === undefined) {
  list();
} else {
  measure(name, Number(inFlight), Number(seconds), Number(warmUp), urls);
}
