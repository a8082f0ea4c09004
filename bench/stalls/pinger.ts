/** A thread that polls the server's health every few ms. Its requests wait as long as those of any other client. */
import { readFileSync } from 'node:fs';
import { Agent, request } from 'node:https';
import { parentPort, workerData } from 'node:worker_threads';

const PAUSE_MS = 3;

const { address, caFile } = workerData as { readonly address: string; readonly caFile: string };
const agent = new Agent({ ca: readFileSync(caFile), keepAlive: true, maxSockets: 1 });
const times: number[] = [];

function ping(): Promise<void> {
  return new Promise((resolve, reject) => {
    const begun = performance.now();
    request(new URL('/v1/sys/health', address), { agent }, (response) => {
      response.resume().once('end', () => {
        times.push(performance.now() - begun);
        resolve();
      });
    })
      .once('error', reject)
      .end();
  });
}

// Each message asks for the times since the one before. The answer waits for a ping under way, which may be the longest.
let asked = false;
parentPort?.on('message', () => {
  asked = true;
});

for (;;) {
  await ping();
  if (asked) parentPort?.postMessage(times.splice(0));
  asked = false;
  await new Promise((resolve) => setTimeout(resolve, PAUSE_MS));
}
