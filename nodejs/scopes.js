'use strict';
// Finds out whether the current code runs inside a call of using().
//
// The work is called by a function whose name identifies its lock. A stack trace shows that name, because V8 also lists
// the async functions that await the current one. Unlike AsyncLocalStorage, this does not slow down every promise of the
// program, and it leaves out timers and listeners, which the work has only started and need not wait for.

let last = 0;

const newScopeName = () => `using#${++last}`;

function runInScope(name, work, signal, lock) {
  const run = async () => await work(signal, lock);
  return Object.defineProperty(run, 'name', { value: name })();
}

/** Returns the names of the scopes that have called the current function, or that await it. */
function enclosingScopes() {
  const { prepareStackTrace, stackTraceLimit } = Error;
  const set = (values) => Object.entries(values).forEach(([name, value]) => Reflect.set(Error, name, value)); // Error may be frozen.
  set({ prepareStackTrace: (_, frames) => frames.map((frame) => frame.getFunctionName()).join(), stackTraceLimit: Infinity });
  try {
    return new Set(String(new Error().stack).match(/using#\d+/g));
  } finally {
    set({ prepareStackTrace, stackTraceLimit });
  }
}

module.exports = { enclosingScopes, newScopeName, runInScope };
