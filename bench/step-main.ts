/** The process of one measurement. `step.ts` starts it on the core of the load. */

import { messageOf } from '@holdfast/api/values';
import { MEASUREMENTS } from './catalogue.ts';
import type { Run, SizeName } from './measurement.ts';
import { cellsOf } from './results/table.ts';
import type { Message, StepRequest } from './step.ts';

const [orderText = '', scratch = ''] = process.argv.slice(2);
const { step, settings, cores, commit, prepareOnly }: StepRequest = JSON.parse(orderText);

let sent: Promise<unknown> = Promise.resolve();
let ending = false;

function send(message: Message): void {
  sent = new Promise((resolve) => process.send?.(message, resolve));
}

const run: Run = {
  ...{ ...settings, cores, commit, scratch },
  cleanup: new AsyncDisposableStack(),
  say: (progress) => console.error(`${process.uptime().toFixed(0).padStart(5)} s  ${progress}`),
  report(told) {
    const figure = settings.tiny ? { ...told, target: undefined } : told;
    const samples = [...figure.samples, ...(figure.beside?.samples ?? [])];
    if (samples.length === 0 || !samples.every(Number.isFinite))
      throw new Error(`"${figure.name}" has no value: the turns were too short`);
    run.say(cellsOf(figure).filter(Boolean).join(' | '));
    send({ kind: 'figure', figure });
  },
};

async function end(failure?: unknown): Promise<void> {
  if (ending) return;
  ending = true;
  if (failure !== undefined) send({ kind: 'failure', text: messageOf(failure) });
  await sent;
  await run.cleanup.disposeAsync().catch((error: unknown) => run.say(`could not clean up: ${error}`));
  process.exit(failure === undefined ? 0 : 1);
}

process.on('uncaughtException', end);
for (const event of ['SIGTERM', 'disconnect']) process.on(event, () => end('interrupted'));

try {
  const measurement = MEASUREMENTS.get(step.name);
  // The plan gives a value to each size that the measurement declares, and the measurement reads no other.
  const sizes = step.sizes as Record<SizeName, number>;
  await measurement?.prepare?.(run, sizes);
  send({ kind: 'prepared' });
  if (!prepareOnly) await measurement?.measure(run, sizes);
  await end();
} catch (failure) {
  await end(failure);
}
