/**
 * The commands that make a cluster a performance secondary, and that point it at a primary. A `link` is the stored address and
 * credentials for following a primary.
 */

import { wipe } from '../../../base/bytes.ts';
import { uuid } from '../../../base/ids.ts';
import { badRequest } from '../../../base/refusal.ts';
import type { Response } from '../../../model/logical/request.ts';
import { resolveActivation } from '../../link/enroll/resolve.ts';
import type { ConnectOptions } from '../../link/enroll/unwrap.ts';
import { linkWithPin, type PrimaryLink, withRenewalOf } from '../../link/primary-link.ts';
import {
  accepted,
  parseClusterAddrs,
  publicKeyResponse,
  refuseConnection,
  requireActivationToken,
} from '../../skeleton/commands.ts';
import { hasAutoSeal } from '../../skeleton/own-seal.ts';
import { deleteAll } from '../../skeleton/rows.ts';
import { REPLICATION_TEXT, WARNING } from '../../skeleton/texts.ts';
import type { PerformanceRoleMachine } from '../role-machine.ts';
import {
  breakTimeline,
  ENROLMENT,
  FORMER_SECONDARIES_PREFIX,
  type SecondaryRow,
  storeRole,
} from '../rows.ts';
import { fetchRootKey } from '../secondary/bootstrap.ts';
import { connect, followedIn } from '../secondary/connect.ts';
import type { PerformanceSecondaryRole } from '../secondary/secondary-role.ts';
import { PERFORMANCE_TEXT } from '../texts.ts';

/** How long `enable` waits for the initial sync, ms. Scripts restart or log in as soon as it responds. */
const INITIAL_SYNC_WAIT_MS = 10_000;
const POLL_MS = 20;

export type UpdatePrimaryOptions = ConnectOptions & { readonly addresses: readonly string[] | undefined };

/** Generates a key pair, and returns the public key to which the primary can encrypt an activation token. */
export async function generatePublicKey(roles: PerformanceRoleMachine): Promise<Response> {
  if (roles.row().mode === 'primary') throw badRequest(REPLICATION_TEXT.publicKeyOnPrimary);
  return publicKeyResponse(roles.deps, ENROLMENT.keyPairKey);
}

/** Makes this cluster a secondary. It keeps its own data until it has all of the primary's shared data. */
export async function enableSecondary(
  roles: PerformanceRoleMachine,
  options: ConnectOptions,
): Promise<Response> {
  const { deps } = roles;
  await roles.command('enable-secondary', async (change) => {
    if (deps.dr.mode() !== 'disabled') throw badRequest(PERFORMANCE_TEXT.drEnabled);
    const token = await requireActivationToken(deps, options, roles.signal());
    const activated = await resolveActivation(deps, ENROLMENT, { ...options, token });
    const member = { ...activated, memberId: uuid(deps.env.entropy) };
    const { rootKey, link } = await fetchRootKey(deps, member, roles.signal()).catch(refuseConnection);
    wipe(rootKey);
    await change('enabled as performance secondary', async (tx) => {
      tx.delete(ENROLMENT.keyPairKey);
      storeRole(tx, { mode: 'bootstrapping', ...member, link });
    });
  });
  const sync = roles.running();
  const { clock, timers } = deps.env;
  const deadline = clock.monotonic() + INITIAL_SYNC_WAIT_MS;
  while (roles.latest()?.kind === 'bootstrapping' && clock.monotonic() < deadline)
    await timers.sleep(POLL_MS);
  if (roles.row().mode === 'disabled')
    throw badRequest(
      PERFORMANCE_TEXT.syncAbandoned(sync?.kind === 'bootstrapping' ? sync.problem : undefined),
    );
  const follower = sync?.kind === 'bootstrapping' ? sync.follower : undefined;
  return accepted(
    WARNING.enableSecondary,
    hasAutoSeal(deps.seal) ? REPLICATION_TEXT.recoveryKeysReplaced : undefined,
    follower?.session?.isPaused ? PERFORMANCE_TEXT.linkPaused(follower.link.secondaryId) : undefined,
  );
}

/**
 * Points this secondary at a new primary (by activation token) or at new addresses of its current one. With neither, it stops
 * following its primary.
 */
export function updatePrimary(
  roles: PerformanceRoleMachine,
  options: UpdatePrimaryOptions,
): Promise<Response> {
  return roles.command('update-primary', async (change) => {
    const secondary = requireSecondary(roles);
    const token = options.token?.trim() ?? '';
    const addresses = options.addresses ?? [];
    if (token !== '' && addresses.length > 0) throw badRequest(PERFORMANCE_TEXT.tokenOrAddresses);
    let link: PrimaryLink | undefined;
    if (token !== '') link = await linkOfToken(roles, secondary, { ...options, token });
    else if (addresses.length > 0) link = await linkAt(roles, secondary, addresses);
    await change('the performance primary was updated', async (tx) => {
      if (token !== '') tx.delete(ENROLMENT.keyPairKey);
      if (link !== undefined) await deleteAll(tx, FORMER_SECONDARIES_PREFIX);
      if (secondary.follower?.link.isRevoked) await breakTimeline(tx);
      storeRole(tx, withLink(secondary, link));
    });
    if (link === undefined) return accepted(WARNING.forgetPrimary);
    return accepted(token === '' ? WARNING.addresses : WARNING.updatePrimary);
  });
}

/** Returns the running secondary role. Refusal 400 on any other cluster. */
export function requireSecondary(roles: PerformanceRoleMachine): PerformanceSecondaryRole {
  const role = roles.running();
  if (role?.kind === 'secondary') return role;
  throw badRequest(
    role?.kind === 'bootstrapping' ? REPLICATION_TEXT.bootstrapping : PERFORMANCE_TEXT.notSecondary,
  );
}

function withLink({ row, follower }: PerformanceSecondaryRole, link: PrimaryLink | undefined): SecondaryRow {
  if (link === undefined) return { ...row, link, forgotten: follower?.link ?? row.forgotten };
  const { mode, setId, memberId, formerly } = row;
  return {
    mode,
    setId,
    memberId,
    link: withRenewalOf(link, follower?.link),
    formerly: linkWithPin(formerly, link.primaryPin) ? undefined : formerly,
  };
}

async function linkOfToken(
  roles: PerformanceRoleMachine,
  secondary: PerformanceSecondaryRole,
  options: ConnectOptions & { readonly token: string },
): Promise<PrimaryLink> {
  const { setId, link } = await resolveActivation(roles.deps, ENROLMENT, options);
  if (setId !== secondary.row.setId) throw badRequest(PERFORMANCE_TEXT.otherSet);
  return verifyLink(roles, secondary, link);
}

function linkAt(
  roles: PerformanceRoleMachine,
  secondary: PerformanceSecondaryRole,
  given: readonly string[],
): Promise<PrimaryLink> {
  const link = secondary.follower?.link;
  if (link === undefined) throw badRequest(PERFORMANCE_TEXT.noLink);
  const knownAddresses = parseClusterAddrs(given);
  const [primaryAddress = link.primaryAddress] = knownAddresses;
  return verifyLink(roles, secondary, { ...link, primaryAddress, knownAddresses });
}

/** Returns the link with the first address at which its primary accepts this cluster. Refusal 400 when there is none. */
async function verifyLink(
  roles: PerformanceRoleMachine,
  { row }: PerformanceSecondaryRole,
  link: PrimaryLink,
): Promise<PrimaryLink> {
  const { deps } = roles;
  const followed = await followedIn(deps.barrier);
  const { channel, address } = await connect(deps, { ...row, link }, followed, roles.signal()).catch(
    refuseConnection,
  );
  channel.close();
  return { ...link, primaryAddress: address };
}
