/** Runs one measurement in its own process group, so that nothing it leaves behind can affect the next one. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { Cores, Settings } from './measurement.ts';
import type { Step } from './plan.ts';
import type { Figure } from './results/figure.ts';
import type { Result } from './results/file.ts';

export type StepRequest = {
  readonly step: Step;
  readonly settings: Settings;
  readonly cores: Cores;
  readonly commit: string;
  readonly prepareOnly: boolean;
};

export type Message =
  | { readonly kind: 'prepared' }
  | { readonly kind: 'figure'; readonly figure: Figure }
  | { readonly kind: 'failure'; readonly text: string };

/** How long a measurement may take to end what it started, ms. */
const CLEANUP_MS_MAX = 10_000;

export async function runStep(
  order: StepRequest,
  limitS: number,
  interrupt: AbortSignal,
): Promise<Pick<Result, 'figures' | 'failure'>> {
  const scratch = mkdtempSync(join(order.settings.data, 'run-'));
  const program = [process.execPath, join(import.meta.dirname, 'step-main.ts')];
  const child = spawn('taskset', ['-c', order.cores.load, ...program, JSON.stringify(order), scratch], {
    stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
    detached: true,
  });
  const figures: Figure[] = [];
  const timers: NodeJS.Timeout[] = [];
  let failure: string | undefined;
  const giveUp = (why: string): void => {
    failure ??= why;
    child.kill('SIGTERM');
    timers.push(setTimeout(() => child.kill('SIGKILL'), CLEANUP_MS_MAX));
  };
  const interrupted = () => giveUp('interrupted');
  interrupt.addEventListener('abort', interrupted);
  child.on('message', (message: Message) => {
    if (message.kind === 'figure') figures.push(message.figure);
    else if (message.kind === 'failure') failure ??= message.text;
    else timers.push(setTimeout(giveUp, limitS * 1000, `took more than the --limit of ${limitS} s`));
  });
  const [code, signal] = await once(child, 'close');
  if (code !== 0) failure ??= `ended with ${code ?? signal}`;
  interrupt.removeEventListener('abort', interrupted);
  for (const timer of timers) clearTimeout(timer);
  try {
    if (child.pid !== undefined) process.kill(-child.pid, 'SIGKILL');
  } catch {
    // The group is empty: the measurement has ended all that it started.
  }
  rmSync(scratch, { recursive: true, force: true, maxRetries: 5 });
  return { figures, ...(failure !== undefined && { failure }) };
}
