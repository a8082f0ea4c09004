/**
 * The sizes of V8's heap, as `bin/holdfast` passes them. The build compiles under the same flags, or V8 would refuse its code.
 *
 * On a large machine V8 lets the young generation grow to 128 MB, and the old one to four times what is alive. These flags
 * make that 16 MB, and one and a half times. A young generation that survives whole is then copied in some 10 ms.
 * The first full collection waits for 64 MB, or it would fall into the start. They set no limit to what is alive.
 */
export const HEAP_FLAGS: readonly string[] = [
  '--max-semi-space-size=8',
  '--initial-old-space-size=64',
  '--heap-growing-percent=50',
];
