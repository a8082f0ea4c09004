/** The thread of `uncountedMs`. */
import { parentPort, workerData } from 'node:worker_threads';
import { workMs } from './engine.ts';
import { TARGETS } from './targets.ts';

const { name, input } = workerData as { readonly name: string; readonly input: Uint8Array };
const target = TARGETS.find((one) => one.name === name);
if (target === undefined) throw new Error(`unknown target ${name}`);
parentPort?.postMessage(await workMs(target, input));
