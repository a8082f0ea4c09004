/** A real server with request workers, and clients that each keep one connection. */
import { readFileSync } from 'node:fs';
import { Agent } from 'node:https';
import { join } from 'node:path';
import { HARDENING_FLAGS } from '../../../server/src/process/hardening.ts';
import { V8_FLAGS } from '../../../server/src/process/v8-flags.ts';
import { type Answer, type AnyJson, jsonLines } from '../../../tools/cluster/api.ts';
import { type Cleanup, type Site, type SiteOptions, startSite } from '../../../tools/cluster/builder.ts';
import { until } from '../../../tools/cluster/node.ts';
import { ROOT } from '../../../tools/layers.ts';

export const WORKERS = 2;

export type Client = (method: string, path: string, body?: unknown, token?: string) => Promise<Answer>;

/** With KV at `secret/`, a file audit device, and the signals of `faults.ts`. */
export async function startWithWorkers(t: Cleanup, options: SiteOptions = {}): Promise<Site> {
  const site = await startPreloaded(t, 'faults.ts', options);
  await until(
    'the workers run',
    async () => (await metricsOf(site)).sum('vault_core_worker_running') === WORKERS,
  );
  return site;
}

/** The same with another file of this folder, and whether or not the workers run. */
export async function startPreloaded(t: Cleanup, preload: string, options: SiteOptions = {}): Promise<Site> {
  const site = await startSite(t, 'workers', {
    ...options,
    launch: {
      prefix: [
        ...(options.launch?.prefix ?? []),
        process.execPath,
        ...HARDENING_FLAGS,
        ...V8_FLAGS,
        '--require',
        join(import.meta.dirname, preload),
      ],
      program: join(ROOT, 'bin', 'holdfast.cjs'),
      env: { HOLDFAST_REQUEST_WORKERS: String(WORKERS), ...options.launch?.env },
    },
  });
  await site.mountSecrets();
  await site.auditToFile(auditFile(site));
  return site;
}

/** Two clients for each worker. The metrics confirm that every worker has some of them. */
export async function connectClients(t: Cleanup, site: Site): Promise<readonly Client[]> {
  const agents: Agent[] = [];
  const disconnect = (): void => {
    for (const agent of agents.splice(0)) agent.destroy();
  };
  t.after(async () => disconnect());
  return until('every worker has clients', async () => {
    disconnect();
    const clients = Array.from({ length: 2 * WORKERS }, (): Client => {
      const agent = new Agent({ ca: readFileSync(site.node.tls.caFile), keepAlive: true, maxSockets: 1 });
      agents.push(agent);
      return (method, path, body, token) =>
        site.call(method, path, body, { agent, ...(token !== undefined && { token }) });
    });
    await Promise.all(clients.map((client) => client('GET', 'sys/seal-status')));
    const counts = (await metricsOf(site)).values('vault_core_worker_connections');
    return counts.length === WORKERS && counts.every((count) => count >= 2) && clients;
  });
}

export type Scrape = { values(name: string): readonly number[]; sum(name: string): number };

export async function metricsOf(site: Site): Promise<Scrape> {
  const lines = (await site.call('GET', 'sys/metrics?format=prometheus')).text.split('\n');
  const values = (name: string) =>
    lines.filter((line) => line.split(/[{ ]/)[0] === name).map((line) => Number(line.split(' ').at(-1)));
  return { values, sum: (name) => values(name).reduce((sum, value) => sum + value, 0) };
}

function auditFile(site: Site): string {
  return join(site.node.folder, 'audit.log');
}

/** Throws when a line is torn or mixed with another. */
export function auditLines(site: Site): readonly AnyJson[] {
  const text = readFileSync(auditFile(site), 'utf8');
  return jsonLines(text.slice(0, text.lastIndexOf('\n')));
}
