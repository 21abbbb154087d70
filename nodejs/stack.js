'use strict';
// Checks that there is room on the stack. A stack overflow inside the library would leave its state half changed, so it has to happen
// before the library is entered.
//
// JavaScript can only find out by filling the stack, which takes microseconds. A WebAssembly function reserves its whole frame in one
// step, without writing to it. So the check is a chain of functions with large frames, and takes nanoseconds.

const RESULTS = 1000; // The maximum number of results of a function. They take 8 KB in its caller's frame.
// The library and the functions that it calls need a few KB, but V8 refuses to compile one of those with less than 40 KB left.
const ENTRY_FRAMES = 8;
const OPERATION_FRAMES = 2; // The margin that checkStack() adds.

const sized = (bytes) => [bytes.length & 0x7f | 0x80, bytes.length >> 7, ...bytes];
const section = (id, ...bytes) => [id, ...sized(bytes)];
const name = (text) => sized([...Buffer.from(text)]);
const I32 = 0x7f, I64 = 0x7e;

// (module
//   (type $link (func (param i32)))
//   (type $wide (func (result i64 i64 ...)))
//   (import "chain" "next" (func $next (type $link)))
//   (table 0 funcref)
//   (func (export "link") (param $never i32)
//     (call $next (local.get $never))
//     (if (local.get $never) (then (call_indirect (type $wide) (local.get $never)) (unreachable))))
//   (func (export "end") (param i32)))
//
// Imported and indirect calls keep the compiler from merging or removing the frames.
const frame = new WebAssembly.Module(new Uint8Array([
  0, 0x61, 0x73, 0x6d, 1, 0, 0, 0,
  ...section(1, 2, 0x60, 1, I32, 0, 0x60, 0, ...sized(Array(RESULTS).fill(I64))),
  ...section(2, 1, ...name('chain'), ...name('next'), 0, 0),
  ...section(3, 2, 0, 0),
  ...section(4, 1, 0x70, 0, 0),
  ...section(7, 2, ...name('link'), 0, 1, ...name('end'), 0, 2),
  ...section(10, 2, ...sized([0, 0x20, 0, 0x10, 0, 0x20, 0, 0x04, 0x40, 0x20, 0, 0x11, 1, 0, 0x00, 0x0b, 0x0b]), ...sized([0, 0x0b])),
]));

const linkTo = (next) => new WebAssembly.Instance(frame, { chain: { next } }).exports;
const chain = (frames, end) => frames === 0 ? end : linkTo(chain(frames - 1, end)).link;
const entry = chain(ENTRY_FRAMES, linkTo(() => {}).end);
const operation = chain(OPERATION_FRAMES, entry);

/** Throws the RangeError of a stack overflow unless there is room for one call into the library. */
const checkEntry = () => entry(0);

/**
 * Like checkEntry(), with a margin. Call it before an operation changes anything, so that its later checks cannot fail.
 */
const checkStack = () => operation(0);

module.exports = { checkEntry, checkStack };
