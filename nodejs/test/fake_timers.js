'use strict';
// Frozen clocks and timers, like those that test frameworks substitute for the real ones.

const fs = require('node:fs');
const { builtinModules } = require('node:module');
const path = require('node:path');
const vm = require('node:vm');

const TIMERS = ['setTimeout', 'setInterval', 'setImmediate'];
const CLEAR = ['clearTimeout', 'clearInterval', 'clearImmediate'];

/** Replaces the same functions as Sinon. With @nextTick it also stops microtasks, as Jest does. */
function fake(scope, { nextTick }) {
  const fakeTimers = new Set();
  const createTimer = () => {
    const timer = { hasRef: () => true };
    for (const name of ['ref', 'unref', 'refresh']) timer[name] = () => timer;
    fakeTimers.add(timer);
    return timer;
  };
  for (const name of TIMERS) scope[name] = createTimer;
  for (const name of CLEAR) {
    scope[name] = (timer) => {
      if (timer !== undefined && !fakeTimers.has(timer)) console.log(`${name}() of a real timer`);
    };
  }
  const { Date: RealDate } = scope;
  scope.Date = class extends RealDate {
    constructor(...values) { super(...values.length > 0 ? values : [0]); }
    static now() { return 0; }
  };
  Object.defineProperty(scope, 'performance', { value: { now: () => 0 }, configurable: true });
  scope.process.hrtime = Object.assign(() => [0, 0], { bigint: () => 0n, clock: {} });
  if (nextTick) {
    scope.process.nextTick = Object.assign(() => {}, { clock: {} });
    scope.queueMicrotask = () => {};
  }
}

/**
 * Returns the global object of a new VM context, and a function that loads modules into it. Jest
 * creates such a context for each test file.
 */
function context() {
  const sandbox = vm.createContext();
  const scope = vm.runInContext('globalThis', sandbox);
  for (const name of Object.getOwnPropertyNames(globalThis)) {
    if (name in scope || builtinModules.includes(name)) continue;
    const { enumerable } = Object.getOwnPropertyDescriptor(globalThis, name);
    const value = globalThis[name];
    Object.defineProperty(scope, name, { value, enumerable, configurable: true, writable: true });
  }
  scope.global = scope;
  scope.process = Object.create(process, Object.fromEntries(['hrtime', 'nextTick'].map((name) =>
    [name, { value: process[name], writable: true }])));
  scope.Uint8Array = Uint8Array;

  const loaded = new Map();
  function load(file) {
    if (!loaded.has(file)) {
      const module = { exports: {}, filename: file };
      loaded.set(file, module);
      const names = 'exports, require, module, __filename, __dirname';
      const text = `(function (${names}) {${fs.readFileSync(file)}\n})`;
      const folder = path.dirname(file);
      const get = (name) => name.startsWith('.') ? load(path.join(folder, name)) : require(name);
      vm.runInContext(text, sandbox, file)(module.exports, get, module, file, folder);
    }
    return loaded.get(file).exports;
  }
  return { scope, load };
}

module.exports = { fake, context };
