/** The progress of each gate, saved in a file so that an interrupted soak can resume. */
import { mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Gate } from './gates.ts';

export type GateProgress = {
  /** Chunks that ended, whether they passed or failed. */
  readonly chunks: number;
  /** The numbers of the chunks that failed. */
  readonly failed: readonly number[];
  readonly seconds: number;
  /** The last output line of the last chunk. */
  readonly lastLine: string;
};

export type Progress = Readonly<Record<string, GateProgress>>;

const NOTHING: GateProgress = { chunks: 0, failed: [], seconds: 0, lastLine: '' };

export function progressOf(progress: Progress, gate: Gate): GateProgress {
  return progress[gate.name] ?? NOTHING;
}

/** `progress` with one more chunk of `gate`. */
export function withChunk(
  progress: Progress,
  gate: Gate,
  chunk: { readonly held: boolean; readonly seconds: number; readonly lastLine: string },
): Progress {
  const before = progressOf(progress, gate);
  return {
    ...progress,
    [gate.name]: {
      chunks: before.chunks + 1,
      failed: chunk.held ? before.failed : [...before.failed, before.chunks],
      seconds: before.seconds + chunk.seconds,
      lastLine: chunk.lastLine,
    },
  };
}

/** `progress` after a chunk of `gate` that was cut off: only its time counts, so that the next turn is another gate's. */
export function withCutOff(progress: Progress, gate: Gate, seconds: number): Progress {
  const before = progressOf(progress, gate);
  return { ...progress, [gate.name]: { ...before, seconds: before.seconds + seconds } };
}

/** The share of its target that a gate has reached, 0 to 1 and above. */
export function share(progress: Progress, gate: Gate): number {
  return (progressOf(progress, gate).chunks * gate.perChunk) / gate.target;
}

/**
 * The gate to run next: the one on which least time was spent, so that a short soak too runs some of each. Undefined when all
 * have reached their targets.
 */
export function nextGate(progress: Progress, gates: readonly Gate[]): Gate | undefined {
  let next: Gate | undefined;
  for (const gate of gates) {
    if (share(progress, gate) >= 1) continue;
    if (next === undefined || progressOf(progress, gate).seconds < progressOf(progress, next).seconds)
      next = gate;
  }
  return next;
}

const FILE = 'progress.json';

/** The progress kept in `folder`; empty when there is none. Throws when the file is not what was written. */
export function readProgress(folder: string): Progress {
  let text: string;
  try {
    text = readFileSync(join(folder, FILE), 'utf8');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return {};
    throw error;
  }
  return JSON.parse(text) as Progress;
}

export function keepProgress(folder: string, progress: Progress): void {
  mkdirSync(folder, { recursive: true });
  const file = join(folder, FILE);
  writeFileSync(`${file}.new`, `${JSON.stringify(progress, null, 2)}\n`);
  renameSync(`${file}.new`, file);
}
