'use strict';
// cycles.js - measures one library. Each of IN_FLIGHT workers repeatedly acquires and releases its
// own lock. The result is a line of JSON, with figures named as in redlock-bench.
//
// usage: cycles.js LIBRARY IN_FLIGHT SECONDS WARM_UP_SECONDS [NAME=NUMBER...] URL...
//        cycles.js             lists the libraries that are installed
//
// The words NAME=NUMBER choose a feature of libredlock: see FEATURES.
//
// The warm-up is for the JIT compiler. To run this without bench.py, for example under a profiler,
// redirect its input from /dev/null.

const libraries = require('./libraries.js');
const { wait } = require('./driver_protocol.js');

const AFTER_ERROR_MS = 1; // Keeps a worker that fails immediately from starving the event loop.

const FEATURES = [
  'ttl_ms',
  'name_bytes', // Each name is padded to this length.
  'fixed', // 1: the lease is not renewed.
  'fence',
  'shared',
  'permits',
  'extra_names', // Each lock has so many further names.
  'step', // A cycle is 1: a peek of a free lock; 2: an extend of a held one.
  'rivals', // 1: IN_FLIGHT + 1 workers want one name; 2: a second client wants the same names.
];
const PEEK = 1, EXTEND = 2;
const ONE_NAME = 1, TWO_CLIENTS = 2;

function namesOf(index, { name_bytes: bytes = 0, extra_names: extra = 0 }) {
  const name = `bench:${process.pid}:${index}`.padEnd(bytes, 'x');
  return extra ? [name, ...Array.from({ length: extra }, (_, i) => `${name}:${i + 1}`)] : name;
}

/** Returns a worker's cycle: the timed step, and what is then done with its result, if anything. */
async function cycleOf(client, names, step) {
  if (step === PEEK) return { begin: () => client.peek(names) };
  if (step === EXTEND) {
    const lock = await client.acquire(names);
    return { begin: () => lock.extend() };
  }
  return { begin: () => client.acquire(names), end: (lock) => client.release(lock) };
}

function workersOf(clients, inFlight, features) {
  const indexes = features.rivals === ONE_NAME
    ? Array(inFlight + 1).fill(0) : [...Array(inFlight).keys()];
  return Promise.all(clients.flatMap((client) =>
    indexes.map((index) => cycleOf(client, namesOf(index, features), features.step))));
}

/** Runs the workers for @seconds, and waits for their last cycles to finish. */
async function run(workers, seconds) {
  const acquiresMs = [];
  const errors = [];
  let cycles = 0;
  const cpu = process.cpuUsage();
  const beginMs = performance.now();
  const endMs = beginMs + 1000 * seconds;

  async function work({ begin, end }) {
    for (let startMs; (startMs = performance.now()) < endMs; ) {
      try {
        const lock = await begin();
        acquiresMs.push(performance.now() - startMs);
        if (end) await end(lock);
        cycles++;
      } catch (error) {
        errors.push(error.message);
        await new Promise((resolve) => setTimeout(resolve, AFTER_ERROR_MS));
      }
    }
  }

  await Promise.all(workers.map(work));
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

async function measure(name, inFlight, seconds, warmUp, urls, features) {
  const { connect, versions } = libraries[name]();
  const clients = [await connect(urls, features)];
  if (features.rivals === TWO_CLIENTS) clients.push(await connect(urls, features));
  const workers = await workersOf(clients, inFlight, features);
  await run(workers, warmUp);
  wait('begin');
  const done = await run(workers, seconds);
  wait('end');
  const result = {
    versions: { 'Node.js': process.versions.node, ...versions },
    cycles: done.cycles,
    errors: done.errors.length,
    first_error: done.errors[0] ?? '',
    figures: done.cycles > 0 ? figuresOf(done) : {},
  };
  console.log(JSON.stringify(result));
  await Promise.all(clients.map((client) => client.close()));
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

function featuresOf(library, words) {
  return Object.fromEntries(words.map((word) => {
    const [feature, number] = word.split('=');
    if (library !== 'libredlock' || !FEATURES.includes(feature) || !/^\d+$/.test(number)) {
      throw new Error(`${word} is not a feature of ${library}`);
    }
    return [feature, Number(number)];
  }));
}

const words = process.argv.slice(2), isFeature = (word) => /^\w+=/.test(word);
const [name, inFlight, seconds, warmUp, ...urls] = words.filter((word) => !isFeature(word));
if (name === undefined) {
  list();
} else {
  const features = featuresOf(name, words.filter(isFeature));
  measure(name, Number(inFlight), Number(seconds), Number(warmUp), urls, features);
}
