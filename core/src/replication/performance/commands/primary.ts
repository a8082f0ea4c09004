/**
 * The commands of a performance primary: enable, demote, issue an activation token, and revoke a secondary. Each runs under the
 * command lock or in the caller's transaction. The *role row* is the stored role. `change` stops the running role, commits a new
 * one, and starts it.
 */

import { uuid } from '../../../base/ids.ts';
import { badRequest } from '../../../base/refusal.ts';
import type { Response } from '../../../model/logical/request.ts';
import { beginMigration } from '../../../model/mounts/layout.ts';
import { allFilters, findFilter } from '../../../model/mounts/paths-filter.ts';
import type { Tx } from '../../../storage/barrier/store.ts';
import { createCertificates } from '../../link/enroll/certificates.ts';
import { issueActivation, type SecondaryTokenOptions } from '../../link/enroll/issue.ts';
import { checkSecondaryId } from '../../link/enroll/registry.ts';
import { rotationOf } from '../../link/rotation.ts';
import { accepted, checkClusterAddr } from '../../skeleton/commands.ts';
import { REPLICATION_TEXT, WARNING } from '../../skeleton/texts.ts';
import type { PerformanceDeps } from '../deps.ts';
import { stopWriting } from '../fencing/fencer.ts';
import { addMember } from '../filters/gap.ts';
import { pauseWarnings } from '../filters/paused-links.ts';
import { unreplicatedWarning } from '../primary/dr-durability.ts';
import type { PerformancePrimaryRole } from '../primary/primary-role.ts';
import { noteRevoked } from '../primary/revoked-ids.ts';
import type { PerformanceRoleMachine } from '../role-machine.ts';
import {
  ENROLMENT,
  FORMER_SECONDARIES,
  openEpoch,
  type PrimaryRow,
  SECONDARIES,
  storeRole,
} from '../rows.ts';
import { PERFORMANCE_TEXT } from '../texts.ts';
import { awaitMigration, refuseWhileMigrating } from './migration.ts';

/**
 * Creates a replication set with this cluster as its primary. It then waits briefly for the migration that moves cluster-local
 * entries out of the replicated data.
 */
export async function enablePrimary(
  roles: PerformanceRoleMachine,
  primaryClusterAddr: string,
): Promise<Response> {
  const { env, barrier } = roles.deps;
  await roles.command('enable-primary', async (change) => {
    const ids = { setId: uuid(env.entropy), memberId: uuid(env.entropy) };
    const row = await primaryRow(roles.deps, ids, primaryClusterAddr);
    await change('enabled as performance primary', async (tx) => {
      await barrier.writeSet(tx);
      await beginMigration(tx);
      openEpoch(tx, env, [], { memberId: row.memberId });
      await addMember(tx, { memberId: row.memberId });
      storeRole(tx, row);
    });
    env.log
      .named('replication')
      .write('info', 'this cluster is now a performance primary', { set: row.setId });
  });
  const isMigrated = await awaitMigration(roles.deps);
  return accepted(WARNING.enablePrimary, isMigrated ? undefined : PERFORMANCE_TEXT.migrating);
}

/** Demotes the primary. Shared writes stop first, so that the connected secondaries get all of them. */
export function demote(roles: PerformanceRoleMachine): Promise<Response> {
  const { barrier } = roles.deps;
  return roles.command('demote', async (change) => {
    // Vault's procedure demotes an old primary that returns. Fencing has done that already.
    if (roles.isFenced()) return accepted(WARNING.demote);
    const primary = requirePrimary(roles);
    const demotion = async () => {
      await barrier.transact(async (tx) => {
        await refuseWhileMigrating(tx);
        await stopWriting(barrier, tx);
      });
      await primary.server.drain();
      await change('demoted to performance secondary', await primary.retire());
    };
    await (roles.deps.drain?.(demotion) ?? demotion());
    return accepted(WARNING.demote);
  });
}

/** Issues the activation token for a new performance secondary. */
export async function secondaryToken(
  roles: PerformanceRoleMachine,
  tx: Tx,
  options: SecondaryTokenOptions,
): Promise<Response> {
  const { config } = roles.deps;
  const primary = requirePrimary(roles);
  await refuseWhileMigrating(tx);
  const { setId } = primary.row;
  const { authority, server } = primary.server.issuer.certificates;
  const response = await issueActivation(
    roles.deps,
    {
      kind: ENROLMENT,
      setId,
      authority,
      server,
      rotation: rotationOf(roles.deps.barrier),
      apiAddress: config.apiAddress,
      clusterAddresses: primary.addresses(),
      nodeAddresses: roles.deps.identity(setId).clusterAddresses,
      enroll: (secondary) => SECONDARIES.add(tx, secondary),
    },
    options,
  );
  const warnings = [...(await pauseWarnings(tx, options.id))];
  const unused = (await findFilter(tx, options.id)) === undefined ? await unusedFilters(tx) : [];
  if (unused.length > 0) warnings.push(PERFORMANCE_TEXT.unfilteredToken(options.id, unused));
  return warnings.length === 0 ? response : { ...response, warnings };
}

/**
 * Returns the IDs of paths filters that have no secondary. One of them may have been meant for the secondary that now gets a
 * token under another ID.
 */
async function unusedFilters(tx: Tx): Promise<readonly string[]> {
  const enrolled = new Set((await SECONDARIES.list(tx)).map(({ id }) => id));
  return (await allFilters(tx)).map(({ id }) => id).filter((id) => !enrolled.has(id));
}

/**
 * Revokes the secondary `id` and closes its session. The ID may also be that of a secondary from this cluster's earlier time as
 * primary.
 */
export async function revokeSecondary(roles: PerformanceRoleMachine, tx: Tx, id: string): Promise<Response> {
  const primary = requirePrimary(roles);
  checkSecondaryId(id);
  if ((await SECONDARIES.find(tx, id))?.usedBy !== undefined) await noteRevoked(tx, id);
  const isFormer = (await FORMER_SECONDARIES.find(tx, id)) !== undefined;
  if (isFormer) await FORMER_SECONDARIES.remove(tx, id);
  if (!isFormer || (await SECONDARIES.find(tx, id)) !== undefined) await SECONDARIES.remove(tx, id);
  tx.afterCommit(() => primary.server.sessions.remove(id));
  return accepted(PERFORMANCE_TEXT.revokedKeepsKeys, await unreplicatedWarning(roles.deps));
}

/** Builds the role row of a primary, with a new CA. Refusal 400 for an address that cannot be dialled. */
export async function primaryRow(
  deps: PerformanceDeps,
  { setId, memberId }: Pick<PrimaryRow, 'setId' | 'memberId'>,
  address: string,
): Promise<PrimaryRow> {
  checkClusterAddr(address);
  const configured = { address, clusterId: deps.identity(setId).clusterId };
  return { mode: 'primary', setId, memberId, configured, ...(await createCertificates(deps, setId)) };
}

/** Returns the running primary role. Refusal 400 on any other cluster. */
function requirePrimary(roles: PerformanceRoleMachine): PerformancePrimaryRole {
  const role = roles.running();
  if (role?.kind === 'primary') return role;
  throw badRequest((role?.kind === 'secondary' && role.replacedText()) || REPLICATION_TEXT.notPrimary);
}
