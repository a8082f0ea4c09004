/** One run of a hook's program: without a shell, in a process group of its own, and without the server's environment. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { setTimeout as pause } from 'node:timers/promises';
import type { HookEvent } from '@holdfast/api/hooks';
import { messageOf } from '@holdfast/api/values';
import type { Signal } from '@holdfast/core/base/env';
import { orAborted } from '@holdfast/core/base/scope';
import type { HookOutcome } from '@holdfast/core/replication/operations/hooks/edge';
import type { ExecHookConfig } from '../config/hook-stanza.ts';
import { tryCloseAllOnExec } from '../process/close-on-exec.ts';
import { killGroup } from '../process/guard.ts';
import { OUTPUT_BYTES_MAX, outputText } from './output.ts';

/** The variables that the program inherits. Any other may hold a credential of the seal or the storage. */
const INHERITED_VARIABLES = ['PATH', 'HOME', 'LANG', 'TZ', 'TMPDIR'];
/** How long to wait for remaining output after the program exits. A background process that it started may keep the pipes open. */
const DRAIN_MS_MAX = 200;

/**
 * Runs the program with the event as JSON on its standard input and in HOLDFAST_EVENT_* variables. Kills it when `signal` is
 * aborted. Never rejects.
 */
export function runProgram(config: ExecHookConfig, event: HookEvent, signal: Signal): Promise<HookOutcome> {
  return run(config, event, signal).catch((error: unknown) => ({
    error: 'the program could not be started',
    output: messageOf(error),
  }));
}

async function run(config: ExecHookConfig, event: HookEvent, signal: Signal): Promise<HookOutcome> {
  tryCloseAllOnExec();
  const child = spawn(config.program, config.args, { env: environmentOf(config, event), detached: true });
  await once(child, 'spawn');
  const closed = new Promise((resolve) => child.once('close', resolve));
  // The end of the output says why a program failed.
  let tail = Buffer.alloc(0);
  const keep = (chunk: Buffer) => {
    tail = Buffer.concat([tail, chunk]).subarray(-OUTPUT_BYTES_MAX);
  };
  const pipes = [child.stdin, child.stdout.on('data', keep), child.stderr.on('data', keep)];
  // A program need not read its input.
  for (const pipe of pipes) pipe.on('error', () => undefined);
  child.stdin.end(`${JSON.stringify(event)}\n`);
  await orAborted(once(child, 'exit'), signal).catch(() => killGroup(child.pid));
  await Promise.race([closed, pause(DRAIN_MS_MAX)]);
  for (const pipe of pipes) pipe.destroy();
  const { exitCode, signalCode } = child;
  const failure = exitCode === null ? `killed by ${signalCode ?? 'SIGKILL'}` : `exit status ${exitCode}`;
  return { error: exitCode === 0 ? null : failure, output: outputText(tail) };
}

function environmentOf({ env, passEnv }: ExecHookConfig, event: HookEvent): NodeJS.ProcessEnv {
  return Object.fromEntries([
    ...[...INHERITED_VARIABLES, ...passEnv].map((name) => [name, process.env[name]]),
    ...Object.entries(env),
    ...Object.entries(event).map(([field, value]) => [
      `HOLDFAST_EVENT_${field.toUpperCase()}`,
      String(value),
    ]),
  ]);
}
