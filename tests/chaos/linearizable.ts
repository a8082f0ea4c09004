/**
 * Checks histories of versioned registers with Porcupine, a third-party linearizability checker
 * (docs/decisions/dependencies.md). A history passes if one order of all operations is consistent with their times and
 * responses.
 */
import { spawn } from 'node:child_process';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { must, needPrograms } from '../../tools/need.ts';

/** One operation as its client saw it. Versions count the writes of a key, from 1; 0 is a key that nobody wrote. */
export type Operation = {
  readonly client: number;
  readonly key: string;
  /** The value that was written or read; '' if there is none. */
  readonly value: string;
  /** The version that was written or read; 0 if unknown. */
  readonly version: number;
  /** Times of one clock, in whole microseconds. */
  readonly call: number;
  readonly end: number;
} & (
  | { readonly kind: 'read'; readonly fate: 'done' }
  | {
      readonly kind: 'write';
      /** "mismatch": the key had another version than `cas`. "unknown": it may have happened, or may still happen. */
      readonly fate: 'done' | 'mismatch' | 'unknown';
      /** The version that the key must have; any when absent. */
      readonly cas?: number;
    }
);

export type Linearizability = 'linearizable' | 'not linearizable' | 'undecided';

const SOURCE = fileURLToPath(new URL('linearizable', import.meta.url));
const VERDICTS: Readonly<Record<number, Linearizability>> = {
  0: 'linearizable',
  3: 'not linearizable',
  4: 'undecided',
};

/** Builds the checker into `folder` and returns its path. Go fetches Porcupine. */
export function buildChecker(folder: string): string {
  needPrograms('go');
  const program = join(folder, 'linearizable');
  must('sh', ['-c', 'cd "$0" && exec go build -buildvcs=false -o "$1" .', SOURCE, program]);
  return program;
}

export async function checkLinearizable(
  checker: string,
  history: readonly Operation[],
): Promise<Linearizability> {
  const child = spawn(checker, [], { stdio: ['pipe', 'ignore', 'inherit'] });
  const ended = new Promise<number | null>((resolve, reject) => {
    child.once('error', reject);
    child.once('close', resolve);
  });
  child.stdin.end(JSON.stringify(history));
  const code = await ended;
  const verdict = VERDICTS[code ?? -1];
  if (verdict === undefined) throw new Error(`the checker ended with ${code}`);
  return verdict;
}
