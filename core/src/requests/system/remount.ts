/** sys/remount: moves a mount. The move is complete when the request returns; its record is kept for status queries. */
import { sysRemount, sysRemountStatus } from '@holdfast/api/endpoints/sys-remount';
import { uuid } from '../../base/ids.ts';
import { relativeTo, sameNamespace } from '../../base/namespace.ts';
import { badRequest, notFound } from '../../base/refusal.ts';
import type { SecretLease } from '../../model/leases/lease.ts';
import { storedLease } from '../../model/leases/lookup.ts';
import { noteRevokeError, revokeErrorOf } from '../../model/leases/revoke.ts';
import { releaseLease } from '../../model/leases/revoke-prefix.ts';
import { withSubject } from '../../model/logical/context.ts';
import type { ExternalContext } from '../../model/logical/external-call.ts';
import { admitPlugins, pluginsOfMount } from '../../model/logical/plugin-admission.ts';
import type { Response } from '../../model/logical/request.ts';
import { type Subject, subjectOfMounts } from '../../model/logical/subject.ts';
import { builtinMount } from '../../model/mounts/builtin.ts';
import { moveMount, planMove, resolveMountPath } from '../../model/mounts/lifecycle.ts';
import { mountPrefix, mountRequestPath, splitTable } from '../../model/mounts/mount.ts';
import { mountPath } from '../../model/mounts/mount-path.ts';
import { conflictingMount, findMount } from '../../model/mounts/table.ts';
import { getJson, putJson } from '../../storage/barrier/json-entry.ts';
import { isInSet } from '../../storage/barrier/set-keys.ts';
import type { ReadTx, Tx } from '../../storage/barrier/store.ts';
import { viewOf } from '../../storage/barrier/view.ts';
import {
  type Core,
  type SystemContext,
  systemRoute,
  tokenDeps,
  withSystemExternalCall,
} from '../kernel/core.ts';
import { serial } from '../kernel/matrix/serial.ts';
import { mountDeps, secretsOutliveMove } from '../kernel/mounts/deps.ts';
import { awaitedOfMount, revokeAwaited } from './leases/awaited.ts';

export type Migration = {
  readonly id: string;
  readonly source: string;
  readonly target: string;
  /** ms since 1970. */
  readonly time: number;
};

type Call = SystemContext<typeof sysRemount>;

/** Time limit for revoking leases before a move to another namespace. No new round starts after it. */
const REVOKING_MS_MAX = 10_000;

/** Only this many of the latest moves are recorded. */
const MIGRATIONS_MAX = 64;

const SHARED = 'shared/core/mount-migrations/';
/** The moves of local mounts in a performance replication set. */
const LOCAL = 'local/core/mount-migrations/';

export async function findMigration(tx: ReadTx, id: string): Promise<Migration | undefined> {
  return (await getJson<Migration>(tx, SHARED + id)) ?? getJson<Migration>(tx, LOCAL + id);
}

/** The latest moves that were requested in the namespace of `tx`. */
export async function listMigrations(tx: ReadTx): Promise<readonly Migration[]> {
  const keys = [...(await tx.scan(SHARED, MIGRATIONS_MAX)), ...(await tx.scan(LOCAL, MIGRATIONS_MAX))];
  return (await Promise.all(keys.map((key) => getJson<Migration>(tx, key)))).filter(
    (one) => one !== undefined,
  );
}

/** Deletes an old record to make space for a new one. IDs are random, so the choice is random too. */
async function evictOldRecord(tx: Tx, prefix: string): Promise<void> {
  const kept = await tx.scan(prefix, MIGRATIONS_MAX);
  const [first] = kept;
  if (first !== undefined && kept.length === MIGRATIONS_MAX) tx.delete(first);
}

async function admittedMove(call: Call) {
  const { tx, fields, core } = call;
  const { entry, moved } = await planMove(tx, fields.from ?? '', fields.to ?? '');
  const staysInNamespace = sameNamespace(entry.namespace, moved.namespace);
  const entering = staysInNamespace
    ? []
    : pluginsOfMount(core.backends, entry, viewOf(tx, mountPrefix(entry)));
  return { entry, staysInNamespace, warnings: await admitPlugins({ ...call, mount: moved }, entering) };
}

async function move(call: Call): Promise<Response> {
  const { tx, fields, core, env } = call;
  const { warnings } = await admittedMove(call);
  const source = fields.from ?? '';
  const moved = await moveMount(tx, mountDeps(core), source, fields.to ?? '');
  const migration: Migration = {
    id: uuid(env.entropy),
    source: mountPath(source),
    target: relativeTo(tx.namespace, mountRequestPath(moved)),
    time: env.clock.now(),
  };
  const prefix = moved.local && (await isInSet(tx)) ? LOCAL : SHARED;
  await evictOldRecord(tx, prefix);
  putJson(tx, prefix + migration.id, migration);
  return { data: { migration_id: migration.id }, topLevel: true, ...(warnings.length > 0 && { warnings }) };
}

/** Finds the secrets that must be revoked before the move, because leases cannot move to another namespace. */
async function prepare(call: Call) {
  const { entry, staysInNamespace } = await admittedMove(call);
  return { core: call.core, entry, secrets: staysInNamespace ? [] : await awaitedOfMount(call.tx, entry) };
}

async function revokeFirst(
  { core, entry, secrets: first }: Awaited<ReturnType<typeof prepare>>,
  external: ExternalContext,
): Promise<true> {
  const { clock } = external.env;
  const deadline = clock.monotonic() + REVOKING_MS_MAX;
  for (let secrets = first; secrets.length > 0 && clock.monotonic() < deadline;) {
    const due = secretsOutliveMove(core, entry)
      ? await external.writeAll((tx) => releaseLeases(core, tx, secrets))
      : secrets;
    await revokeAwaited({ core, secrets: due }, external, async ({ id }, failure) => {
      await external.writeAll((tx) => noteRevokeError(tx, id, failure));
      throw badRequest(`the mount was not moved: failed to revoke lease: ${revokeErrorOf(failure)}`);
    });
    secrets = await external.readAll((tx) => awaitedOfMount(tx, entry));
  }
  return true;
}

/** Removes the leases of secrets that stay valid after the move, without revoking them. Returns those that must be revoked anyway. */
async function releaseLeases(
  core: Core,
  tx: Tx,
  secrets: readonly SecretLease[],
): Promise<readonly SecretLease[]> {
  const due: SecretLease[] = [];
  for (const secret of secrets) {
    const isGone = (await storedLease(tx, secret.id)) === undefined;
    if (!isGone && !(await releaseLease(tx, tokenDeps(core), secret.id))) due.push(secret);
  }
  return due;
}

const update = withSystemExternalCall({
  tryLocal: async (call: Call) => ((await prepare(call)).secrets.length > 0 ? undefined : move(call)),
  prepare,
  call: revokeFirst,
  handle: (call) => move(call),
});

/** Returns the mounts that a move affects: its source, any mount at the destination, and the destination namespace's system mount. */
async function subject({ tx, fields }: Call): Promise<Subject> {
  const [from, to] = [
    await resolveMountPath(tx, fields.from ?? ''),
    await resolveMountPath(tx, fields.to ?? ''),
  ];
  const { table, path } = splitTable(to.path);
  return subjectOfMounts(
    (await findMount(from.tx, from.path))?.mount,
    await conflictingMount(to.tx, { table, local: false }, path),
    to.tx.namespace && builtinMount(to.tx.namespace, 'system'),
  );
}

export const remountRoute = withSubject(systemRoute(sysRemount, { update: serial(update) }), subject);

async function read({ tx, fields }: SystemContext<typeof sysRemountStatus>): Promise<Response> {
  const migration = await findMigration(tx, fields.migration_id);
  if (migration === undefined) throw notFound();
  const { id, source, target } = migration;
  return {
    data: {
      migration_id: id,
      migration_info: { source_mount: source, target_mount: target, status: 'success' },
    },
  };
}

/** sys/remount/status/<id>: the result of a move. */
export const remountStatusRoute = systemRoute(sysRemountStatus, { read });
