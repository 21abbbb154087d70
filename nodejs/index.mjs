// The classes are those of index.js, so a program that both imports and requires the package has them once.

import './builtins.mjs'; // It has to run first.
import library from './index.js';

export const { Redlock, RedlockError, Lock } = library;
export default library;
