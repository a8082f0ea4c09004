/**
 * The `update-primary` command: points a secondary at another primary, or at another address of the same one, without a wipe. A
 * link holds the addresses and credentials with which a secondary connects to its primary. A connection opens with the
 * secondary's hello and the primary's welcome. A lineage proof in them shows that the sender has the replication set's keys.
 */

import { assert } from '../../../base/assert.ts';
import { badRequest } from '../../../base/refusal.ts';
import type { Response } from '../../../model/logical/request.ts';
import { RefusedByPrimary } from '../../link/dial.ts';
import { ENROLL_TEXT } from '../../link/enroll/texts.ts';
import type { ConnectOptions } from '../../link/enroll/unwrap.ts';
import { withRenewalOf } from '../../link/primary-link.ts';
import { accepted, parseClusterAddrs, refuseConnection } from '../../skeleton/commands.ts';
import { mustBeAbleToWrap } from '../../skeleton/own-seal.ts';
import { rootKeyIdsOf } from '../../skeleton/root-key/entries.ts';
import { isRotationLost, LOST_ROTATION_WARNING } from '../../skeleton/root-key/lost-rotation.ts';
import { WARNING } from '../../skeleton/texts.ts';
import type { DrContext } from '../context.ts';
import type { Dr } from '../dr.ts';
import { activationOf, checkSharesAt } from '../keys/lost-rekey.ts';
import type { RoleChangePlan } from '../plan.ts';
import { dialPrimary, withAddressesOf } from '../protocol/dial.ts';
import { helloOf } from '../protocol/greeting.ts';
import { hasLineageProof, withLineageProof } from '../protocol/lineage-proof.ts';
import { mustAllow } from '../role.ts';
import {
  CONTACT_KEY,
  isOtherPrimary,
  type Link,
  PUBLIC_KEY_KEY,
  primaryToNotify,
  type SecondaryRow,
} from '../rows.ts';
import { decideCatchUp } from '../secondary/decide-catch-up.ts';
import { TEXT } from '../texts.ts';
import { beginBootstrap } from './enable-secondary.ts';
import { resolveToken } from './resolve-token.ts';

export type UpdatePrimaryOptions = ConnectOptions & {
  readonly updatePrimaryAddrs: readonly string[] | undefined;
  readonly force: boolean;
};

/**
 * Follows the primary of an activation token, or the current primary at one of `updatePrimaryAddrs`. An empty token leaves this
 * secondary without a primary. A token of another replication set needs `force`, and starts an initial sync.
 */
export function updatePrimary(dr: Dr, options: UpdatePrimaryOptions): Promise<Response> {
  return dr.roles.command(async (change) => {
    mustAllow(dr.state.role(), 'update-primary');
    const row = dr.state.row();
    assert(row.mode === 'secondary', 'only a secondary has a primary to update');
    const { token } = options;
    const addresses = options.updatePrimaryAddrs;
    const named = addresses !== undefined && addresses.length > 0;
    if ((token !== undefined) === named) throw badRequest(TEXT.tokenOrAddresses);
    if (named) {
      await change(linkPlan(dr, await linkAtAddress(dr, row, addresses)));
      return accepted(WARNING.addresses);
    }
    if (token === undefined || token.trim() === '') {
      await change(linkPlan(dr, undefined));
      return accepted(WARNING.forgetPrimary);
    }
    const resolved = await resolveToken(dr, { ...options, token });
    if (resolved.setId !== row.setId) {
      if (!options.force) throw badRequest(TEXT.otherSet);
      await mustBeAbleToWrap(dr.deps.seal, dr.state.signal());
      return beginBootstrap(dr, change, 'join-other-set', { ...resolved, token });
    }
    const warnings: string[] = [];
    await change(
      linkPlan(dr, await verifyLink(dr, row, resolved.link, token, (text) => warnings.push(text))),
    );
    return accepted(WARNING.updatePrimary, ...warnings);
  });
}

/** Makes this secondary follow `link`, which `verifyLink` has checked. `check` runs under the command lock, and may refuse. */
export function followLink(dr: Dr, link: Link, check?: () => Promise<unknown>): Promise<void> {
  return dr.roles.command(async (change) => {
    if (dr.state.row().mode !== 'secondary') throw badRequest(TEXT.notSecondary);
    await check?.();
    await change(linkPlan(dr, link));
  });
}

function helloTo(dr: DrContext, row: Pick<SecondaryRow, 'setId'>, link: Link) {
  const { env, barrier } = dr.deps;
  return withLineageProof(
    barrier,
    helloOf(env, dr.self.identity(row.setId), link.secondaryId, 'follow', barrier.ledger),
  );
}

/** Exchanges hello and welcome with the primary behind `link`. */
async function greet(
  dr: DrContext,
  row: Pick<SecondaryRow, 'setId'>,
  link: Link,
  addresses?: readonly string[],
) {
  const { env, network } = dr.deps;
  const hello = helloTo(dr, row, link);
  const dialled = await dialPrimary(env, network, link, hello, dr.state.signal(), addresses);
  dialled.channel.close();
  return dialled;
}

/** Checks that `link` leads to a primary that this cluster may follow. `token` is the activation token that it came from, if any. */
export async function verifyLink(
  dr: DrContext,
  row: Pick<SecondaryRow, 'setId'>,
  link: Link,
  token: string | undefined,
  warn?: (text: string) => void,
): Promise<Link> {
  const { welcome } = await greet(dr, row, link).catch(refuseConnection);
  const { ledger } = dr.deps.barrier;
  const { way: catchUpKind } = decideCatchUp({
    mine: { epochs: ledger.epochs(), head: ledger.head() },
    theirs: welcome,
    myClusterId: dr.self.identity(row.setId).clusterId,
    repairing: ledger.repairing(),
    mustCompare: false,
  });
  if (catchUpKind === 'stranger') throw badRequest(TEXT.stranger);
  if (catchUpKind === 'outdated') throw badRequest(TEXT.outdated);
  // The replication set's ID and epochs are not secret, so any peer could claim them.
  if (!hasLineageProof(dr.deps.barrier, welcome)) throw badRequest(TEXT.unprovenPrimary);
  const answered = {
    ...withAddressesOf(link, welcome),
    primaryClusterId: welcome.clusterId,
    primaryClusterName: welcome.clusterName,
    epochCounter: welcome.head.epoch.counter,
  };
  if (catchUpKind === 'strand') {
    const activation = token === undefined ? undefined : activationOf(dr, row.setId, token);
    await checkSharesAt(dr, answered, helloTo(dr, row, link), activation).catch(refuseConnection);
  }
  if (isRotationLost(welcome.rootKeyIds, rootKeyIdsOf(dr.deps.barrier))) warn?.(LOST_ROTATION_WARNING);
  return answered;
}

/** Returns the link with the first of `addresses` at which this secondary's primary responds. */
async function linkAtAddress(dr: DrContext, row: SecondaryRow, addresses: readonly string[]): Promise<Link> {
  const { link } = row;
  if (link === undefined) throw badRequest(TEXT.noKnownPrimary);
  const named = parseClusterAddrs(addresses);
  try {
    const { address, welcome } = await greet(dr, row, link, named);
    return { ...withAddressesOf(link, welcome), primaryAddress: address };
  } catch (error) {
    if (error instanceof RefusedByPrimary) throw badRequest(ENROLL_TEXT.refusedByPrimary(error.message));
    throw badRequest(TEXT.noAddressAnswers);
  }
}

/** Returns the plan that follows `link`, or no primary. The data is not touched. */
function linkPlan({ deps, state }: DrContext, link: Link | undefined): RoleChangePlan {
  return {
    transition: 'update-primary',
    commit: (setRole) =>
      deps.barrier.transact(async (tx) => {
        const row = state.row();
        assert(row.mode === 'secondary', 'only a secondary has a link');
        const unnotifiedPrimary = primaryToNotify(row, state.view().contact?.sealed === true);
        if (link !== undefined) tx.delete(PUBLIC_KEY_KEY);
        if (isOtherPrimary(row.link, link)) tx.delete(CONTACT_KEY);
        setRole(tx, {
          ...row,
          link: link && withRenewalOf(link, row.link),
          announceTo:
            unnotifiedPrimary?.primaryClusterId === link?.primaryClusterId ? undefined : unnotifiedPrimary,
          formerPrimary: link === undefined ? row.formerPrimary : undefined,
          succession: link === undefined ? row.succession : undefined,
        });
      }),
  };
}
