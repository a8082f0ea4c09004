/**
 * How a secondary of the former primary gets credentials from the new one after an automatic failover. The new primary knows it
 * from the replicated list of secondaries (`dr/roster.ts`).
 *
 * The activation token is encrypted to the X25519 key with which that secondary enrolled (its package key), which no WAL entry or
 * snapshot holds. An old disk does hold it, so each side also proves that it has the other's current root key. A revoked cluster
 * has that too, so the new primary also proves that it was the designated secondary (`dr/succession-key.ts`).
 */

import { fromHex, toHex, utf8 } from '../../../base/bytes.ts';
import type { Signal } from '../../../base/env.ts';
import { badRequest } from '../../../base/refusal.ts';
import { secondaryToken } from '../../dr/commands/secondary-token.ts';
import type { DrContext } from '../../dr/context.ts';
import type { Dr } from '../../dr/dr.ts';
import { findSecondary, saveSecondary } from '../../dr/known-secondaries.ts';
import { callPeer, type PeerRequestOf, type PeerResponses } from '../../dr/peer-rpc.ts';
import { withAddressesOf } from '../../dr/protocol/dial.ts';
import { readSuccessionKey } from '../../dr/roster.ts';
import type { Link, Peer } from '../../dr/rows.ts';
import { provesSuccessor, successorProof } from '../../dr/succession-key.ts';
import { linkOfPayload, openActivation } from '../../link/enroll/activation.ts';
import { loadBytes, loadPair } from '../../link/enroll/credentials.ts';
import { encodePublicKey } from '../../link/enroll/public-key.ts';
import { keyProofsOf, provesKey, rotationOf } from '../../link/rotation.ts';
import { findPrimary } from '../workflows/join.ts';
import { currentFailover } from './records.ts';

/** The new primary's response to a cluster that asks to rejoin. */
export type Readmission =
  | (Exclude<PeerResponses['rejoin'], Refused> & { readonly link: Link })
  | (Refused & { readonly primary: Peer });

type Refused = { readonly refused: string };

/** The token is bound to its cluster from the start, and so never expires. This is just the smallest accepted TTL. */
const TOKEN_TTL_MS = 1000;

/**
 * On the secondary: requests credentials from the new primary. `former` holds its addresses and credentials for the replaced
 * primary.
 */
export async function requestReadmission(
  dr: DrContext,
  former: Link,
  peers: readonly Peer[],
  signal: Signal,
): Promise<Readmission> {
  const { crypto } = dr.deps.env;
  const { self: primary, route } = await findPrimary(dr, peers, signal);
  const packageKey = former.packageKey.publicKey;
  const keyProofs = proofsOf(dr, `readmit ${packageKey}`);
  const request = { kind: 'readmit', id: former.secondaryId, packageKey, keyProofs } as const;
  const response = await callPeer(dr.deps, await route(signal), request, signal);
  if ('refused' in response) return { primary, refused: response.refused };
  const { activation, failover } = response;
  const pair = loadPair(former.packageKey);
  const payload = openActivation(crypto, pair, activation);
  if (payload === undefined || !hasRootKey(dr, `readmitted ${activation}`, response.keyProofs))
    return { primary, refused: 'lacks the root key of this cluster' };
  if (!provesSuccessor(crypto, former.packageKey, await dr.deps.barrier.read(readSuccessionKey), response))
    return {
      primary,
      refused: 'cannot prove that it was the designated secondary, so first check that you trust it',
    };
  return { failover, link: withAddressesOf(linkOfPayload(crypto, payload, pair).link, primary) };
}

/**
 * On the new primary: issues the credentials. A repeated request gets the same token, so a delayed one cannot replace credentials
 * that are in use.
 */
export async function readmit(
  dr: Dr,
  { id, packageKey, keyProofs }: PeerRequestOf<'readmit'>,
): Promise<PeerResponses['readmit']> {
  const failover = await currentFailover(dr);
  if (failover === undefined) return { refused: 'was promoted by an operator' };
  // It may have been replaced in turn, by a cluster that has revoked the caller since.
  if (!dr.guard.mayWrite()) throw badRequest('it does not serve any more');
  return dr.deps.barrier.transact(async (tx): Promise<PeerResponses['readmit']> => {
    const known = await findSecondary(tx, id);
    if (!known?.inherited?.packageKeys.includes(packageKey))
      return { refused: 'does not know the credentials of this cluster, which may have been revoked' };
    if (!hasRootKey(dr, `readmit ${packageKey}`, keyProofs))
      return { refused: 'has a root key from a rotation that this cluster missed' };
    let activation = known.packageKey === packageKey ? known.inherited.activation : undefined;
    if (activation === undefined) {
      const options = { id, ttlMs: TOKEN_TTL_MS, secondaryPublicKey: encodePublicKey(loadBytes(packageKey)) };
      activation = String((await secondaryToken(dr, tx, options)).data?.['token']);
      const { pin } = (await findSecondary(tx, id)) ?? known;
      saveSecondary(tx, { ...known, pin, packageKey, inherited: { ...known.inherited, activation } });
      tx.afterCommit(() =>
        dr.log.write('info', 'enrolled a secondary of the former primary', { secondary: id }),
      );
    }
    const row = dr.state.row();
    const keys = (row.mode === 'primary' && row.successionKeys) || [];
    const successorProofs = keys.map((key) =>
      successorProof(dr.deps.env.crypto, key, packageKey, activation),
    );
    return { failover, activation, keyProofs: proofsOf(dr, `readmitted ${activation}`), successorProofs };
  });
}

function proofsOf({ deps }: DrContext, statement: string): readonly string[] {
  return keyProofsOf(deps.barrier, utf8(statement))?.map((proof) => toHex(proof)) ?? [];
}

function hasRootKey({ deps: { barrier } }: DrContext, statement: string, proofs: readonly string[]): boolean {
  const given = proofs.flatMap((proof) => fromHex(proof) ?? []);
  return provesKey(barrier, rotationOf(barrier), utf8(statement), given);
}
