/**
 * Runs the `-exec` programs of a drill on the operator's machine. They get a loopback address in VAULT_ADDR, and each request to
 * it is tunneled through the DR secondary to the drill's isolated copy.
 */
import { once } from 'node:events';
import type { DrillCheck } from '@holdfast/api/drill';
import { messageOf } from '@holdfast/api/values';
import type { Client } from '../../../../client/client.ts';
import type { Environment } from '../../../../environment.ts';
import type { Host } from '../../../../host.ts';
import { requestDrData } from '../long-work.ts';

type Result = Omit<DrillCheck, 'by'>;

export type Programs = {
  readonly id: string;
  readonly commands: readonly string[];
  /** The programs get it as VAULT_TOKEN. */
  readonly token: string;
  readonly signal: AbortSignal;
};

/** Environment variables that the programs do not get: they could lead a program to a real cluster, or let it promote one. */
const WITHHELD = /^(?:VAULT|HOLDFAST|BAO)_(?:ADDR|AGENT_ADDR|PROXY_ADDR|HTTP_PROXY|TOKEN|DR_TOKEN)$/;

export async function runPrograms(
  host: Host,
  client: Client,
  programs: Programs,
): Promise<readonly Result[]> {
  // Not a static import: clients start without loading any of the server.
  const { openDrillListener: openDoor } = await import('@holdfast/server/backup/drill-listener');
  using listener = await openDoor((request) =>
    requestDrData(client, 'Error reaching the copy', 'drill/request', { id: programs.id, ...request }),
  );
  const direct = [host.env['no_proxy'] ?? host.env['NO_PROXY'], '127.0.0.1'].filter(Boolean).join();
  const env = {
    ...Object.fromEntries(Object.entries(host.env).filter(([name]) => !WITHHELD.test(name))),
    VAULT_ADDR: listener.address,
    VAULT_TOKEN: programs.token,
    HOLDFAST_DRILL: programs.id,
    NO_PROXY: direct,
    no_proxy: direct,
  };
  const results: Result[] = [];
  for (const command of programs.commands) results.push(await run(host, command, env, programs.signal));
  return results;
}

/** Runs one program. Its output goes to the terminal and never into the drill record, because it may hold secrets. */
async function run(host: Host, command: string, env: Environment, signal: AbortSignal): Promise<Result> {
  const { spawn } = await import('node:child_process');
  const begun = performance.now();
  const ended = (passed: boolean, detail: string): Result => ({
    name: command,
    passed,
    detail,
    duration_ms: Math.round(performance.now() - begun),
  });
  if (signal.aborted) return ended(false, 'not started');
  // A process group of its own, so that a stop reaches all that it has started.
  const child = spawn(command, { shell: true, env, detached: true, stdio: ['ignore', 'pipe', 'pipe'] });
  const outputs = [child.stdout, child.stderr];
  for (const output of outputs) output.setEncoding('utf8').on('data', (text) => host.stderr.write(text));
  try {
    const [code, killedBy] = await once(child, 'close', { signal });
    return ended(code === 0, code === null ? `killed by ${killedBy}` : `exit code ${code}`);
  } catch (error) {
    if (child.pid !== undefined) killGroup(child.pid);
    for (const output of outputs) output.destroy();
    return ended(false, signal.aborted ? 'timed out' : messageOf(error));
  }
}

function killGroup(leader: number): void {
  try {
    process.kill(-leader, 'SIGKILL');
  } catch {
    // The group has ended by itself.
  }
}
