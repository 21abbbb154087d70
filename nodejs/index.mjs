// Re-exports the classes of index.js, so that import and require() return the same ones.

import './builtins.mjs'; // It has to run first.
import library from './index.js';

export const { Redlock, RedlockError, Lock } = library;
export default library;
