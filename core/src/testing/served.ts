/** A site whose requests go through two simulated workers. */
import assert from 'node:assert/strict';
import { Fault } from '../base/refusal.ts';
import { testDevice } from '../model/audit/testing/device.ts';
import type { Json } from '../model/logical/request.ts';
import { GRANT_RENEW_MS } from '../requests/workers/publisher.ts';
import { type Answer, type Site, Sites } from './sites.ts';
import type { SimulatedWorker, WorkersOptions } from './workers.ts';

/** Audit devices in memory. A line is `FILE TYPE PATH`. */
export class AuditFiles {
  readonly lines: string[] = [];
  isFull = false;

  readonly open = async (_: string, options: Readonly<Record<string, string>>) =>
    testDevice(async (line) => {
      if (this.isFull) throw new Fault('no space left on device');
      const { type, request } = JSON.parse(line);
      if (!request.path.startsWith('sys/'))
        this.lines.push(`${options['file_path']} ${type} ${request.path}`);
    });
}

export function sitesWithWorkers<S extends Sites>(sites: S, options: Partial<WorkersOptions> = {}): S {
  sites.workers = { count: 2, ...options };
  return sites;
}

/** Creates a site with request workers and `kv/` (version 2). */
export async function servedSite(options: Partial<WorkersOptions> = {}) {
  const sites = sitesWithWorkers(new Sites(), options);
  const audit = new AuditFiles();
  sites.openAuditDevice = audit.open;
  const site = await sites.add('a');
  await site.write('sys/mounts/kv', { type: 'kv-v2' });
  await sites.env.clock.advance(GRANT_RENEW_MS);
  const [one, two] = workersOf(site);
  const enableAudit = (name = 'log') =>
    site.write(`sys/audit/${name}`, { type: 'file', options: { file_path: name } });
  return { sites, site, one, two, audit, enableAudit, clock: sites.env.clock };
}

/** Requests that go to one worker. */
export type Client = {
  readonly worker: SimulatedWorker;
  /** Sends a request that either the worker or the main thread may serve. */
  try: Site['send'];
  /** Sends a request that the worker must serve. Use it for one request at a time. */
  send: Site['send'];
  put(name: string, value: unknown, options?: Json): Promise<Answer>;
  get(name: string): Promise<unknown>;
};

export function workersOf(site: Site): readonly [Client, Client] {
  const [one, two] = site.workers?.all ?? [];
  assert.ok(one && two);
  return [clientOf(site, one), clientOf(site, two)];
}

export function clientOf(site: Site, worker: SimulatedWorker): Client {
  const { workers } = site;
  assert.ok(workers);
  const attempt: Site['send'] = (...request) => {
    workers.chosen = worker;
    const answer = site.send(...request);
    workers.chosen = undefined;
    return answer;
  };
  const send: Site['send'] = async (...request) => {
    const before = worker.served;
    const answer = await attempt(...request);
    assert.ok(worker.served > before, `${request[1]} was handed over: ${answer.status}`);
    return answer;
  };
  return {
    worker,
    try: attempt,
    send,
    put: (name, value, options = {}) => send('update', `kv/data/${name}`, { data: { value }, options }),
    get: async (name) => (await send('read', `kv/data/${name}`)).at('data.data.value'),
  };
}

export function statuses(answers: readonly Answer[]): Readonly<Record<number, number>> {
  const counts: Record<number, number> = {};
  for (const { status } of answers) counts[status] = (counts[status] ?? 0) + 1;
  return counts;
}
