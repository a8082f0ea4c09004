/** The program of a request worker. */
import { parentPort, workerData } from 'node:worker_threads';
import { WorkerEdge } from '../workers/worker-edge.ts';

if (parentPort !== null) new WorkerEdge(workerData.start, parentPort);
