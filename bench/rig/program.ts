/** A peer without Vault's API that listens for HTTPS, on the server's core and with the same kind of certificate. */
import { mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { callApi } from '../../tools/cluster/api.ts';
import { type TlsFiles, writeTlsFiles } from '../../tools/cluster/certificates.ts';
import { Daemon } from '../../tools/cluster/daemon.ts';
import { freePort } from '../../tools/cluster/ports.ts';
import type { Cleanup } from '../../tools/cluster/workspace.ts';
import type { Run } from '../measurement.ts';
import type { Listener } from './load.ts';

/** Runs `command` in a folder of its own, and waits until it answers at /health. */
export async function startProgram(
  run: Run,
  command: (address: string, tls: TlsFiles) => readonly string[],
): Promise<Listener & TlsFiles> {
  const cwd = mkdtempSync(join(run.scratch, 'peer-'));
  const tls = await writeTlsFiles(cwd);
  const address = `https://127.0.0.1:${await freePort()}`;
  const owner: Cleanup = { after: (end) => run.cleanup.defer(end) };
  const words = ['taskset', '-c', run.cores.server, ...command(address, tls)];
  const { pid = 0 } = await new Daemon(owner, words, { cwd, env: process.env }).start(
    async () => (await callApi({ address, caFile: tls.caFile }, 'GET', '/health')).status === 200,
  );
  return { address, pid, ...tls };
}
