'use strict';
// Helpers for AbortSignals from any implementation. jsdom replaces the global class with one that may lack
// throwIfAborted().

const { setMaxListeners } = require('./builtins.js').events;

const isSignal = (value) => typeof value?.aborted === 'boolean' && typeof value.addEventListener === 'function';

/** @param signal may be undefined. */
function throwIfAborted(signal) {
  if (!signal?.aborted) return;
  throw signal.reason !== undefined ? signal.reason : Object.assign(new Error('This operation was aborted'), { name: 'AbortError' });
}

/** Keeps Node.js from warning when a signal has many listeners. */
function allowListeners(signal) {
  try {
    setMaxListeners(0, signal);
  } catch (error) {
    if (error.code !== 'ERR_INVALID_ARG_TYPE') throw error; // Other signals have no such limit.
  }
}

module.exports = { allowListeners, isSignal, throwIfAborted };
