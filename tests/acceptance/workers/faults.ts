/** Preloaded into every thread of a server: SIGUSR2 ends one request worker, and SIGWINCH makes one hang. */
import { BroadcastChannel, isMainThread, threadId, type Worker } from 'node:worker_threads';

const hangs = new BroadcastChannel('hang').unref();

if (isMainThread) {
  const workers = new Set<Worker>();
  process.on('worker', (worker) => {
    if (worker.threadName !== 'requests') return;
    workers.add(worker);
    worker.once('exit', () => workers.delete(worker));
  });
  process.on('SIGUSR2', () => void [...workers][0]?.terminate());
  process.on('SIGWINCH', () => hangs.postMessage([...workers][0]?.threadId));
} else {
  hangs.onmessage = ({ data }) => {
    if (data === threadId) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);
  };
}
