/** A secrets engine of an area, at the same path on the source and on Holdfast. */
import assert from 'node:assert/strict';
import type { ExportReport } from '@holdfast/api/export-status';
import type { AnyJson } from '../../../tools/cluster/api.ts';
import type { Site } from '../../../tools/cluster/builder.ts';
import { type Checks, findingAt, sameReads } from './area.ts';

export async function mountEngine(source: Site, mount: string, type: string) {
  await source.must('POST', `sys/mounts/${mount}`, { type, config: { max_lease_ttl: '87600h' } });
  const write = async (site: Site, path: string, body: object = {}): Promise<AnyJson> =>
    (await site.must('POST', `${mount}/${path}`, body))?.data;
  return {
    write,
    read: async (site: Site, path: string): Promise<AnyJson> => await site.read(`${mount}/${path}`),
    /** Writes each body to the source, and returns the paths. */
    async fill(bodies: Readonly<Record<string, object>>): Promise<readonly string[]> {
      for (const [path, body] of Object.entries(bodies)) await write(source, path, body);
      return Object.keys(bodies);
    },
    sameReads: (paths: readonly string[], except?: readonly string[]) =>
      sameReads(
        source,
        paths.map((path) => `${mount}/${path}`),
        except,
      ),
    async refuses(site: Site, path: string, body: object, reason: RegExp): Promise<void> {
      const { status, text } = await site.call('POST', `${mount}/${path}`, body);
      assert.ok(status >= 400, `${path}: ${status}`);
      assert.match(text, reason);
    },
  };
}

/** Returns the checks for an export to a target without this engine. */
export async function lackingEngine(
  source: Site,
  mount: string,
  type: string,
  exported: { report(): ExportReport },
): Promise<Checks> {
  await mountEngine(source, mount, type);
  return {
    async 'the mount is left out, and named'(target) {
      assert.ok(!(`${mount}/` in (await target.read('sys/mounts'))));
      assert.match(findingAt(exported.report().losses, `${mount}/`), /no built-in/);
    },
  };
}

export async function revoke(site: Site, { lease_id }: AnyJson): Promise<void> {
  await site.must('PUT', 'sys/leases/revoke', { lease_id, sync: true });
}

/** Renews a lease, and returns the new TTL in seconds. */
export async function renew(site: Site, { lease_id }: AnyJson, increment: number): Promise<number> {
  return (await site.must('PUT', 'sys/leases/renew', { lease_id, increment })).lease_duration;
}
