/** The operator's steps in a failover, and the states to wait for between them. */

import type { AnyJson } from '../../tools/cluster/api.ts';
import type { Site } from '../../tools/cluster/builder.ts';
import { until } from '../../tools/cluster/node.ts';
import { Broken } from './check.ts';

/** A site with its name. */
export type NamedSite = { readonly name: string; readonly site: Site };

/** Waits until the old primary knows of the new one. */
export async function fenced(old: NamedSite): Promise<void> {
  await until(`${old.name} is fenced`, async () => (await old.site.drStatus()).fenced !== null);
}

/** Demotes a fenced primary, and returns the final head of its WAL. */
export async function demoteFenced(old: NamedSite): Promise<number> {
  await old.site.must('POST', 'sys/replication/dr/primary/demote', {});
  const status: AnyJson = await old.site.drStatus();
  if (status.mode !== 'secondary') throw new Broken(`after demote it is ${status.mode}`);
  return status.last_wal;
}
