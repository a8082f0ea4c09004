/**
 * A primary may revoke a secondary shortly before an automatic failover, which then loses that revocation. This file delivers
 * such revocations to the new primary (decision 125). That primary inherits the secondaries of the former one. Each inherited
 * enrolment has an `origin`: the fingerprint (pin) of its first certificate, and the primaries that it came from.
 *
 * Invariants
 *   R23  A caller revokes only enrolments that were inherited from it, and only while it is enrolled itself. An activation token
 *        creates an enrolment without an `origin`, which no peer can revoke.
 */

import type { Signal } from '../../../base/env.ts';
import { badRequest } from '../../../base/refusal.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import { revokeSecondary } from '../../dr/commands/revoke-secondary.ts';
import type { DrContext } from '../../dr/context.ts';
import type { Dr } from '../../dr/dr.ts';
import { listSecondaries } from '../../dr/known-secondaries.ts';
import { callPrimary } from '../../dr/peer-rpc.ts';
import { forgetRevocations, readRevocations } from '../../dr/roster.ts';
import type { Link } from '../../dr/rows.ts';
import { peerPin } from '../../link/dial.ts';
import { holdsPin } from '../../link/enroll/registry.ts';
import type { Connection } from '../../link/network.ts';

const PATH = 'sys/replication/dr/primary/revoke-secondary';

/** On a former primary: sends its revocations over `link` to the current one. */
export async function deliverRevocations({ deps }: DrContext, link: Link, signal: Signal): Promise<void> {
  const pins = await deps.barrier.read(readRevocations);
  if (pins.length === 0) return;
  await callPrimary(deps, link, { kind: 'revocations', pins }, signal);
  await deps.barrier.transact((tx) => forgetRevocations(tx, pins));
}

/** On the new primary: applies a former primary's revocations. The caller repeats its request after any failure. */
export async function applyRevocations(dr: Dr, pins: readonly string[], from: Connection): Promise<void> {
  const { env, barrier, relay } = dr.deps;
  const callerPin = peerPin(env, from);
  for (const id of await barrier.read((tx) => revocableIds(tx, callerPin, pins))) {
    await relay?.record({ path: PATH, body: { id }, from: from.remoteAddress });
    await revokeSecondary(dr, {
      id,
      async check(tx) {
        if (!(await revocableIds(tx, callerPin, pins)).includes(id))
          throw badRequest('its secondaries have changed meanwhile');
      },
    });
    const text = `Revoked the inherited DR secondary "${id}", because the former primary had revoked it. It may have replicated from this cluster since the failover.`;
    dr.report('revocation-applied', 'warn', text);
  }
}

async function revocableIds(
  tx: ReadTx,
  callerPin: string,
  pins: readonly string[],
): Promise<readonly string[]> {
  const enrolled = await listSecondaries(tx);
  const caller = enrolled.find((known) => holdsPin(known, callerPin))?.usedBy;
  if (caller === undefined) return [];
  return enrolled
    .filter(({ origin }) => origin?.primaries.includes(caller) && pins.includes(origin.pin))
    .map(({ id }) => id);
}
