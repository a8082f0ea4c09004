/** Runs our CLI in this process, which saves the start of a program. */
import { run } from '../../cli/src/run.ts';
import { pretendedHost } from '../../cli/src/testing/pretended-host.ts';
import type { CliResult } from './cli.ts';

export async function runInProcess(
  args: readonly string[],
  env: Readonly<Record<string, string>>,
): Promise<CliResult> {
  const host = pretendedHost({ env });
  const status = await run(host, 'holdfast', args);
  return { status, stdout: host.out(), stderr: host.err() };
}
