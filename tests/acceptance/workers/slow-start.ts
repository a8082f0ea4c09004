/** Preloaded into every thread of a server: no request worker gets ready. */
import { threadName } from 'node:worker_threads';

if (threadName === 'requests') Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);
