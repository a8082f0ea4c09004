/** sys/remount: moves a mount. The move is done when it answers; its record is kept for those who ask how it went. */

import { sysRemount } from '@holdfast/api/endpoints/sys-remount';
import { getJson, putJson } from '../barrier/json-entry.ts';
import { isInSet } from '../barrier/set-keys.ts';
import type { ReadTx, Tx } from '../barrier/store.ts';
import { uuid } from '../base/ids.ts';
import { relativeTo } from '../base/namespace.ts';
import { type SystemContext, systemRoute } from '../kernel/core.ts';
import { mountDeps } from '../kernel/mount-deps.ts';
import { serial } from '../kernel/serial.ts';
import { withSubject } from '../logical/context.ts';
import type { Response } from '../logical/request.ts';
import { type Subject, subjectOfMounts } from '../logical/subject.ts';
import { builtinMount } from '../mounts/builtin.ts';
import { moveMount, placeBelow } from '../mounts/lifecycle.ts';
import { mountRequestPath, splitTable } from '../mounts/mount.ts';
import { mountPath } from '../mounts/mount-path.ts';
import { findMount, mountInTheWay } from '../mounts/table.ts';

export type Migration = {
  readonly id: string;
  readonly source: string;
  readonly target: string;
  /** ms since 1970. */
  readonly time: number;
};

/** The latest moves, so that the record of them stays small. */
const MIGRATIONS_MAX = 64;

const SHARED = 'shared/core/mount-migrations/';
/** The moves of local mounts in a performance replication set. */
const LOCAL = 'local/core/mount-migrations/';

export async function findMigration(tx: ReadTx, id: string): Promise<Migration | undefined> {
  return (await getJson<Migration>(tx, SHARED + id)) ?? getJson<Migration>(tx, LOCAL + id);
}

/** Keeps room for one more record. Ids are random, so which of the old ones goes is left to chance. */
async function makeRoom(tx: Tx, prefix: string): Promise<void> {
  const kept = await tx.scan(prefix, MIGRATIONS_MAX);
  const [first] = kept;
  if (first !== undefined && kept.length === MIGRATIONS_MAX) tx.delete(first);
}

async function update({ tx, fields, core, env }: SystemContext<typeof sysRemount>): Promise<Response> {
  const source = fields.from ?? '';
  const moved = await moveMount(tx, mountDeps(core), source, fields.to ?? '');
  const migration: Migration = {
    id: uuid(env.entropy),
    source: mountPath(source),
    target: relativeTo(tx.namespace, mountRequestPath(moved)),
    time: env.clock.now(),
  };
  const prefix = moved.local && (await isInSet(tx)) ? LOCAL : SHARED;
  await makeRoom(tx, prefix);
  putJson(tx, prefix + migration.id, migration);
  return { data: { migration_id: migration.id }, topLevel: true };
}

async function subject({ tx, fields }: SystemContext<typeof sysRemount>): Promise<Subject> {
  const [from, to] = [await placeBelow(tx, fields.from ?? ''), await placeBelow(tx, fields.to ?? '')];
  const { table, path } = splitTable(to.path);
  return subjectOfMounts(
    (await findMount(from.tx, from.path))?.mount,
    await mountInTheWay(to.tx, { table, local: false }, path),
    to.tx.namespace && builtinMount(to.tx.namespace, 'system'),
  );
}

export const remountRoute = withSubject(systemRoute(sysRemount, { update: serial(update) }), subject);
