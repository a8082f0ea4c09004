/**
 * Detects a lost rekey: one that this cluster has and its new primary lacks, because a failover lost it. Following that primary
 * would replace the key shares that the holders were told to keep, so every way of rejoining stops here until an operator has
 * chosen which shares to keep. The stored state of that choice is the conflict. `mine` and `theirs` are the seal configurations
 * of this cluster and of the primary: `nonce` identifies a set of shares, and `replaces` lists the earlier sets.
 *
 * Invariants
 *   R35  A cluster gives up its key shares only for those of a later rekey, or after a quorum of the other shares was shown.
 */

import { toHex, utf8 } from '../../../base/bytes.ts';
import { CONNECT_MS_MAX } from '../../../base/limits.ts';
import { badRequest, Fault } from '../../../base/refusal.ts';
import { SEAL_CONFIG_KEY } from '../../../storage/barrier/barrier.ts';
import { getJson, parseJsonEntry, putJson } from '../../../storage/barrier/json-entry.ts';
import type { Entry } from '../../../storage/engine/engine.ts';
import { readSealConfig, type SealConfig } from '../../../storage/seal/seal-config.ts';
import { expectFrame } from '../../link/frames/channel.ts';
import { mayBecomeStrict } from '../../skeleton/own-seal.ts';
import type { SyncClient } from '../../sync/client.ts';
import type { DrContext } from '../context.ts';
import { callPrimary } from '../peer-rpc.ts';
import { dialPrimary } from '../protocol/dial.ts';
import type { Hello } from '../protocol/handshake.ts';
import type { Link } from '../rows.ts';
import { TEXT } from '../texts.ts';
import type { Activation, ShareConflict } from './share-conflict.ts';
import { lostRekeyText } from './texts.ts';

const LOST_REKEY_KEY = 'own/replication/dr/lost-rekey';

/** Identifies an activation token by its hash, so that a repeated command can be recognized. */
export function activationOf(dr: DrContext, setId: string, token: string): Activation {
  return { setId, sha256: toHex(dr.deps.env.crypto.sha256(utf8(token.trim()))) };
}

export function loadConflict({ deps }: DrContext): Promise<ShareConflict | undefined> {
  return deps.barrier.read((tx) => getJson<ShareConflict>(tx, LOST_REKEY_KEY));
}

export function saveConflict({ deps }: DrContext, conflict: ShareConflict): Promise<void> {
  const time = deps.env.clock.now();
  return deps.barrier.transact(async (tx) => putJson(tx, LOST_REKEY_KEY, { ...conflict, time }));
}

/** Returns the stored conflict, if this cluster still has the shares concerned and has not become a primary again. */
export async function currentConflict(dr: DrContext): Promise<ShareConflict | undefined> {
  const conflict = dr.state.role() === 'primary' ? undefined : await loadConflict(dr);
  if (conflict === undefined) return undefined;
  const mine = await readSealConfig(dr.deps.barrier.ledger);
  return mine?.nonce === conflict.mine.nonce ? conflict : undefined;
}

/** Returns what `token` was unwrapped to before the command stopped at a lost rekey. */
export async function spentActivation(
  dr: DrContext,
  token: string,
): Promise<{ readonly setId: string; readonly link: Link } | undefined> {
  const { activation, link } = (await currentConflict(dr)) ?? {};
  if (activation === undefined || link === undefined) return undefined;
  const { setId, sha256 } = activation;
  return activationOf(dr, setId, token).sha256 === sha256 ? { setId, link } : undefined;
}

/**
 * Whether this cluster's key shares may be installed on the primary. A later rekey on the primary is never undone. Nor may strict
 * shares, which need an auto seal, replace shares that are not strict.
 */
export function canCarryOver({ mine, theirs }: Pick<ShareConflict, 'mine' | 'theirs'>): boolean {
  if (mine.strict && !theirs.strict) return false;
  return mine.replaces?.includes(theirs.nonce) ?? theirs.replaces === undefined;
}

export function haveSameShares(one: SealConfig, other: SealConfig): boolean {
  return one.fingerprints.join() === other.fingerprints.join() && one.keyFingerprint === other.keyFingerprint;
}

/**
 * Compares this cluster's key shares with those of the primary at `link`, before a command makes it follow that primary. `hello`
 * opens the connection. Refusal 400 for a lost rekey.
 */
export async function checkSharesAt(
  dr: DrContext,
  link: Link,
  hello: Hello,
  activation: Activation | undefined,
): Promise<void> {
  const { env, network } = dr.deps;
  await compareShares(dr, link, activation, async (keys) => {
    const { channel } = await dialPrimary(env, network, link, hello, dr.state.signal());
    try {
      await channel.sendWithin({ kind: 'fetch-request', id: 1, class: 'shared', keys }, CONNECT_MS_MAX);
      return expectFrame(await channel.receiveWithin(CONNECT_MS_MAX), 'entries-answer').entries;
    } finally {
      channel.close();
    }
  });
}

/**
 * Like `checkSharesAt`, over the connection of a Merkle sync. A secondary whose own primary has lost WAL entries calls it before
 * it repairs its data.
 */
export function checkSharesOver(dr: DrContext, link: Link, syncClient: SyncClient): Promise<void> {
  return compareShares(dr, link, undefined, async (keys) => {
    return (await syncClient.request({ kind: 'fetch-request', class: 'shared', keys })).entries;
  });
}

/**
 * Reports the conflict to the primary, for its readiness and report. An unreachable primary learns of it when this cluster
 * follows.
 */
export async function reportConflictToPrimary(
  dr: DrContext,
  { link, state, mine }: ShareConflict,
): Promise<void> {
  const request = { kind: 'lost-rekey', isOpen: state === 'open', time: mine.time } as const;
  await callPrimary(dr.deps, link, request, dr.state.signal()).catch((error: unknown) =>
    dr.log.write('warn', 'could not tell the primary of the lost rekey', { error: String(error) }),
  );
}

async function compareShares(
  dr: DrContext,
  link: Link,
  activation: Activation | undefined,
  askPrimary: (keyHashes: readonly string[]) => Promise<readonly Entry[]>,
): Promise<void> {
  const { env, barrier } = dr.deps;
  const mine = await readSealConfig(barrier.ledger);
  if (mine === undefined) return;
  const [entry] = await askPrimary([toHex(env.crypto.sha256(utf8(SEAL_CONFIG_KEY)))]);
  if (entry?.key !== SEAL_CONFIG_KEY) throw new Fault('the primary did not send its seal configuration');
  const theirs = parseJsonEntry<SealConfig>(entry.value);
  // The primary lacks the migration that ended the strict mode.
  if (theirs.strict && !mayBecomeStrict(dr.deps.seal)) throw badRequest(TEXT.strictNeedsAutoSeal);
  const before = await currentConflict(dr);
  if (haveSameShares(mine, theirs)) {
    if (before?.state === 'open') await saveConflict(dr, { ...before, state: 'carried-over' });
    return;
  }
  const isKnown = before?.theirs.nonce === theirs.nonce;
  if (isKnown && before.state === 'confirmed') return;
  const state = theirs.replaces?.includes(mine.nonce) ? 'superseded' : 'open';
  const conflict = { state, time: env.clock.now(), mine, theirs, link, activation } as const;
  const isNews = !isKnown || before.state !== state || activation !== undefined;
  if (isNews) await saveConflict(dr, conflict);
  if (state === 'superseded') return;
  const { reason, remedy } = lostRekeyText(conflict, canCarryOver(conflict));
  if (isNews) {
    dr.log.write('error', reason);
    dr.observer.event('rekey-lost', 'error', reason);
    await reportConflictToPrimary(dr, conflict);
  }
  throw badRequest(`${reason} The data of this cluster is unchanged. ${remedy}`);
}
