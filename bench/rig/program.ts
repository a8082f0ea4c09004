/** A peer without Vault's API that listens for HTTPS, on the server's core and with the same kind of certificate. */
import { spawn } from 'node:child_process';
import { mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { callApi } from '../../tools/cluster/api.ts';
import { type TlsFiles, writeTlsFiles } from '../../tools/cluster/certificates.ts';
import { until } from '../../tools/cluster/node.ts';
import { freePort } from '../../tools/cluster/ports.ts';
import type { Run } from '../measurement.ts';
import type { Listener } from './load.ts';

const SAID_CHARACTERS_MAX = 2000;

/** Runs `command` in a folder of its own, and waits until it answers at /health. */
export async function startProgram(
  run: Run,
  command: (address: string, tls: TlsFiles) => readonly string[],
): Promise<Listener & TlsFiles> {
  const cwd = mkdtempSync(join(run.scratch, 'peer-'));
  const tls = await writeTlsFiles(cwd);
  const address = `https://127.0.0.1:${await freePort()}`;
  const words = command(address, tls);
  const child = spawn('taskset', ['-c', run.cores.server, ...words], {
    cwd,
    stdio: ['ignore', 'ignore', 'pipe'],
  });
  run.cleanup.defer(() => void child.kill('SIGKILL'));
  let said = '';
  child.stderr.on('data', (text) => {
    said = (said + text).slice(-SAID_CHARACTERS_MAX);
  });
  const pid = await until(`${words[0]} answers`, async () => {
    if (child.exitCode !== null) throw new Error(`${words[0]} stopped:\n${said}`);
    const answer = await callApi({ address, caFile: tls.caFile }, 'GET', '/health').catch(() => undefined);
    return answer?.status === 200 && child.pid;
  });
  return { address, pid, ...tls };
}
