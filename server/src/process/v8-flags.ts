/**
 * V8's settings, as `bin/holdfast` passes them. The build compiles under the same flags, or V8 would refuse its code.
 *
 * On a large machine V8 lets the young generation grow to 128 MB, and the old one to four times what is alive. These flags
 * make that 16 MB, and one and a half times. A young generation that survives whole is then copied in some 10 ms.
 * The young generation has its size at once, and the first full collection waits for 64 MB: a start needs neither collection.
 * They set no limit to what is alive.
 */
export const V8_FLAGS: readonly string[] = [
  '--min-semi-space-size=8',
  '--max-semi-space-size=8',
  '--initial-old-space-size=64',
  '--heap-growing-percent=50',
  // V8 would polish the bytecode of each pattern, and replace it with machine code at the second use.
  '--no-regexp-peephole-optimization',
];
