/**
 * Prints, as JSON, the history and the faults of each simulated run:
 *
 *   node tests/chaos/nodes/in-memory-main.ts SEED...
 *
 * It is a program of its own, so that the simulated clock shares no process with the checker's I/O.
 */
import { historyOfNodes } from './in-memory.ts';

export type Run = Awaited<ReturnType<typeof historyOfNodes>> & { readonly seed: number };

const runs: Run[] = [];
for (const seed of process.argv.slice(2).map(Number)) runs.push({ seed, ...(await historyOfNodes(seed)) });
process.stdout.write(JSON.stringify(runs));
