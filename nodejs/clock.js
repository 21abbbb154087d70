'use strict';
// The real clocks and timers of Node.js. They are saved when this file is loaded, because tests may replace them with
// fakes. Jest may already have done so.

const { os, timers } = require('./builtins.js');

const { setTimeout, clearTimeout, setInterval, clearInterval, setImmediate } = timers;
const { now: wall } = Date;
const { uptime } = process;
const isFake = (method) => method.clock !== undefined; // Jest and Sinon add this property to their fakes.
const nextTick = isFake(process.nextTick) ? setImmediate : process.nextTick;
const STEP_MS = 50;
// The resolution of os.uptime(), which counts only whole seconds on some systems.
const UPTIME_STEP_MS = process.platform === 'linux' ? 10 : 1000;
const ORIGIN_MS = 2 ** 30; // To the library, the time 0 is long ago.

/** Returns the monotonic time in milliseconds. It is the same in all threads, and fake timers do not replace uptime(). */
const now = () => uptime() * 1000 + ORIGIN_MS;

// now() stops while the machine is suspended, but leases keep running. After a suspension, the wall clock has jumped
// ahead of now(). Setting the wall clock has the same effect, so the system's uptime is used to distinguish the two.
let awake = os.uptime() * 1000 - now();
let slept = new Float64Array(new SharedArrayBuffer(8)); // The time spent suspended, shared with worker threads.
let ahead = wall() - now();

/** Returns a monotonic time in milliseconds that includes suspensions. */
function clock() {
  const time = now();
  const difference = wall() - time;
  if (Math.abs(difference - ahead) > STEP_MS) {
    ahead = difference;
    const missed = os.uptime() * 1000 - now() - awake;
    if (missed > STEP_MS + UPTIME_STEP_MS) slept[0] = Math.max(slept[0], missed + UPTIME_STEP_MS);
  }
  return time + slept[0];
}

/** Call this in a new thread. @param common the `slept` array of the parent thread. */
function share(common) {
  slept = common;
  awake -= slept[0];
}

module.exports = {
  clock, slept, share, wall, now, nextTick, setTimeout, clearTimeout, setInterval, clearInterval, setImmediate,
};
