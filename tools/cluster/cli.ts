/** Runs our CLI as a user would: a process with arguments, environment and standard input. */
import assert from 'node:assert/strict';
import { type ChildProcessByStdio, spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import type { Readable, Writable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { ROOT } from '../layers.ts';

export type CliResult = { readonly status: number; readonly stdout: string; readonly stderr: string };

/** `program` is `holdfast` or `vault`: the same program under two names. */
export function runCli(
  args: readonly string[],
  options: {
    readonly env: Readonly<Record<string, string>>;
    readonly stdin?: string;
    readonly program?: 'holdfast' | 'vault';
    /** The folder of the program; `bin` of this tree by default. */
    readonly bin?: string;
    /** A command that runs the program, as in `Launch`. */
    readonly prefix?: readonly string[];
    readonly cwd?: string;
  },
): Promise<CliResult> {
  const { VAULT_ADDR: _a, VAULT_TOKEN: _t, VAULT_CACERT: _c, ...inherited } = process.env;
  const program = join(options.bin ?? join(ROOT, 'bin'), options.program ?? 'holdfast');
  const [command = program, ...words] = [...(options.prefix ?? []), program, ...args];
  const child = spawn(command, words, { cwd: options.cwd ?? ROOT, env: { ...inherited, ...options.env } });
  child.stdin.on('error', () => undefined).end(options.stdin ?? '');
  return resultOf(child);
}

/** The variables that name the source of an import. */
export function sourceEnv(
  source: Readonly<Record<'address' | 'caFile' | 'rootToken', string>>,
): Record<string, string> {
  const { address, caFile, rootToken } = source;
  return { VAULT_SOURCE_ADDR: address, VAULT_SOURCE_CACERT: caFile, VAULT_SOURCE_TOKEN: rootToken };
}

/** Waits for the end of a process. The status is -1 after a signal. */
export async function resultOf(
  child: ChildProcessByStdio<Writable | null, Readable, Readable>,
): Promise<CliResult> {
  const [[code], stdout, stderr] = await Promise.all([
    once(child, 'close'),
    text(child.stdout),
    text(child.stderr),
  ]);
  return { status: code ?? -1, stdout, stderr };
}

/** Fails with the output unless the command has ended with `status`. */
export function expectExit(result: CliResult, status = 0): CliResult {
  assert.equal(
    result.status,
    status,
    `exit code ${result.status}, not ${status}:\n${result.stdout}${result.stderr}`,
  );
  return result;
}
