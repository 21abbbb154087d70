// Supplies the modules of Node.js in case builtins.js cannot require() them.

import async_hooks from 'node:async_hooks';
import crypto from 'node:crypto';
import dns from 'node:dns';
import events from 'node:events';
import fs from 'node:fs';
import net from 'node:net';
import os from 'node:os';
import path from 'node:path';
import timers from 'node:timers';
import tls from 'node:tls';
import util from 'node:util';
import worker_threads from 'node:worker_threads';
import builtins from './builtins.js';

builtins.imported = { async_hooks, crypto, dns, events, fs, net, os, path, timers, tls, util, worker_threads };
