/** `npm run soak`: runs what a release needs, in chunks, and resumes where the last call ended. */
import { execFileSync, spawn } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { messageOf } from '@holdfast/api/values';
import { argumentsOf, type Command, wrongArgument } from '../../tools/arguments.ts';
import { ROOT } from '../../tools/layers.ts';
import { GATES, type Gate } from './gates.ts';
import {
  keepProgress,
  nextGate,
  type Progress,
  progressOf,
  readProgress,
  withChunk,
  withCutOff,
} from './progress.ts';
import { renderReport } from './report.ts';

const MINUTE_MS = 60_000;
/** Chunks are in process groups of their own, so that these signals reach only this process. */
const STOPS = ['SIGINT', 'SIGTERM'] as const;
/** Only this much of the end of a chunk's output is kept. */
const OUTPUT_CHARS_MAX = 200_000;

const COMMAND: Command = {
  name: 'soak',
  usage: `npm run soak -- [--minutes M] [--gate NAME] [--folder FOLDER]

Runs what a release needs, in chunks, for M minutes. The next run resumes where this one stopped. Exits with 1 if a
chunk fails.

  --minutes M      the time limit; a chunk that it interrupts is not counted; 60 by default
  --gate NAME      only this gate
  --folder FOLDER  keeps the progress, the report, and the output of failed chunks; .holdfast/soak by default
  --list           names the gates
  --report         prints the report and runs nothing
  --help           this text`,
};

const { values } = argumentsOf(COMMAND, () =>
  parseArgs({
    options: {
      minutes: { type: 'string', default: '60' },
      folder: { type: 'string', default: join(ROOT, '.holdfast', 'soak') },
      gate: { type: 'string' },
      list: { type: 'boolean', default: false },
      report: { type: 'boolean', default: false },
    },
  }),
);

type Outcome = { readonly code: number | null; readonly output: string; readonly cutOff: boolean };

/** One chunk in a process group of its own, so that nothing it started outlives it. */
function runChunk(gate: Gate, chunk: number, limitMs: number): Promise<Outcome> {
  return new Promise((resolve, reject) => {
    const child = spawn(process.execPath, gate.command(chunk), {
      cwd: ROOT,
      stdio: ['ignore', 'pipe', 'pipe'],
      detached: true,
      env: { ...process.env, NODE_NO_WARNINGS: '1' },
    });
    let output = '';
    let cutOff = false;
    const take = (bytes: Buffer) => {
      output = (output + bytes.toString('utf8')).slice(-OUTPUT_CHARS_MAX);
    };
    child.stdout.on('data', take);
    child.stderr.on('data', take);
    const end = () => {
      cutOff = true;
      if (child.pid !== undefined) process.kill(-child.pid, 'SIGKILL');
    };
    const timer = setTimeout(end, limitMs);
    for (const signal of STOPS) process.once(signal, end);
    child.on('error', reject);
    child.on('close', (code) => {
      clearTimeout(timer);
      for (const signal of STOPS) process.off(signal, end);
      resolve({ code, output, cutOff });
    });
  });
}

function report(progress: Progress): string {
  return renderReport(progress, GATES, {
    commit: execFileSync('git', ['rev-parse', '--short', 'HEAD'], { cwd: ROOT, encoding: 'utf8' }).trim(),
    date: new Date().toISOString().slice(0, 10),
    node: process.version,
  });
}

async function soak(gates: readonly Gate[], endMs: number): Promise<number> {
  const { folder } = values;
  let progress = readProgress(folder);
  let failed = 0;
  for (;;) {
    const gate = nextGate(progress, gates);
    const left = endMs - performance.now();
    if (gate === undefined || left <= 0) break;
    const chunk = progressOf(progress, gate).chunks;
    const begun = performance.now();
    const { code, output, cutOff } = await runChunk(gate, chunk, left);
    const seconds = (performance.now() - begun) / 1000;
    if (cutOff) {
      progress = withCutOff(progress, gate, seconds);
      keepProgress(folder, progress);
      console.log(`${gate.name}: chunk ${chunk} was cut off and does not count`);
      break;
    }
    const lastLine = output.trimEnd().split('\n').at(-1) ?? '';
    progress = withChunk(progress, gate, { held: code === 0, seconds, lastLine });
    keepProgress(folder, progress);
    if (code !== 0) {
      failed += 1;
      mkdirSync(join(folder, 'failed'), { recursive: true });
      writeFileSync(join(folder, 'failed', `${gate.name}-${chunk}.txt`), output);
    }
    const minutesLeft = Math.max(0, (endMs - performance.now()) / MINUTE_MS).toFixed(0);
    const word = code === 0 ? 'held  ' : 'FAILED';
    console.log(
      `${word} ${gate.name} ${chunk}, ${seconds.toFixed(0)} s, ${minutesLeft} min left: ${lastLine}`,
    );
    writeFileSync(join(folder, 'report.md'), report(progress));
  }
  // Write the report even if no chunk has ended, so that it shows the earlier progress.
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, 'report.md'), report(progress));
  console.log(`\n${report(progress)}`);
  return failed;
}

async function main(): Promise<void> {
  if (values.list) {
    for (const { name, target, unit, perChunk } of GATES)
      console.log(`${name.padEnd(20)} ${target} ${unit}, ${perChunk} at a time`);
    return;
  }
  if (values.report) {
    console.log(report(readProgress(values.folder)));
    return;
  }
  const minutes = Number(values.minutes);
  if (!(minutes > 0)) wrongArgument(COMMAND, `--minutes is a number above 0, not ${values.minutes}`);
  const gates = GATES.filter(({ name }) => values.gate === undefined || name === values.gate);
  if (gates.length === 0) wrongArgument(COMMAND, `there is no gate ${values.gate}; --list names them`);
  process.exitCode = (await soak(gates, performance.now() + minutes * MINUTE_MS)) === 0 ? 0 : 1;
}

await main().catch((error: unknown) => {
  console.error(`soak: ${messageOf(error)}`);
  process.exitCode = 1;
});
