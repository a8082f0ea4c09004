/**
 * Decides whether a performance primary accepts a secondary's handshake (`Hello`). The first accepted handshake binds the
 * activation token to that secondary. A secondary and its own DR secondaries share one `memberId`. `epoch` counts the promotions
 * of the performance replication set, and `walEpoch` the DR failovers of that secondary. The package key is the public key to
 * which the root key is encrypted.
 */

import { toBase64 } from '../../../base/bytes.ts';
import { loadMigration } from '../../../model/mounts/layout.ts';
import type { Tx } from '../../../storage/barrier/store.ts';
import { unsupportedInSet } from '../../../storage/ledger/features.ts';
import { holdsPackageKey, holdsPin, isExpired } from '../../link/enroll/registry.ts';
import { isSupportedPeer, tooOldText, unsupportedPeerText } from '../../link/program.ts';
import { rotationOf } from '../../link/rotation.ts';
import type { PerformanceDeps } from '../deps.ts';
import type { Hello, Refuse } from '../protocol/frames.ts';
import { compareEpochs, currentEpoch, NO_EPOCH, type PrimaryRow, SECONDARIES } from '../rows.ts';
import { PERFORMANCE_TEXT as TEXT } from '../texts.ts';

/** Returns a refusal, or undefined if the secondary is admitted. `pin` is the public key fingerprint of the peer's certificate. */
export async function admit(
  { barrier, env, recordEvent }: PerformanceDeps,
  tx: Tx,
  row: PrimaryRow,
  hello: Hello,
  pin: string,
): Promise<Refuse | undefined> {
  const enrolled = await SECONDARIES.find(tx, hello.secondaryId);
  if (enrolled === undefined || !holdsPin(enrolled, pin))
    return { ...refuse(TEXT.unknownSecondary), unknownAt: barrier.ledger.head() };
  if (hello.setId !== row.setId) return refuse(TEXT.wrongSet);
  const packageKey = toBase64(hello.packageKey);
  if (isExpired(enrolled, env.clock.now(), rotationOf(barrier))) return refuse(TEXT.expired);
  if ((enrolled.usedBy ?? hello.memberId) !== hello.memberId) return refuse(TEXT.usedByOther);
  if (enrolled.packageKey !== undefined && !holdsPackageKey(enrolled, packageKey))
    return refuse(TEXT.otherPackageKey);
  if (hello.isRevoked) {
    await SECONDARIES.remove(tx, enrolled.id);
    tx.afterCommit(() => recordEvent('secondary-revoked', 'warn', TEXT.revokedAgain(enrolled.id)));
    return refuse(TEXT.unknownSecondary);
  }
  if (compareEpochs(hello.epoch, await currentEpoch(tx)) > 0) return refuse(TEXT.staleEpoch);
  // After the restore of an older snapshot, `shared/` holds entries that must not leave this cluster.
  if ((await loadMigration(tx)) !== undefined) return { ...refuse(TEXT.migrating), isFinal: false };
  const order = compareEpochs(hello.walEpoch, enrolled.walEpoch ?? NO_EPOCH);
  if (order < 0) return refuse(TEXT.replacedSecondary);
  // Every attempt at the initial sync has another first epoch, so only later ones are recorded.
  const failedOver = order > 0 && hello.walEpoch.counter > 1 && { walEpoch: hello.walEpoch };
  if (enrolled.usedBy === undefined || failedOver)
    SECONDARIES.save(tx, {
      ...enrolled,
      usedBy: hello.memberId,
      packageKey: enrolled.packageKey ?? packageKey,
      ...failedOver,
    });
  return undefined;
}

/** The refusals that depend on no stored row. `elsewhere` is the hello of another connected process of the same secondary. */
export function refusalOfHello(
  deps: PerformanceDeps,
  hello: Hello,
  elsewhere: Hello | undefined,
): Refuse | undefined {
  if (!isSupportedPeer(hello.features)) return refuse(unsupportedPeerText('secondary', hello.software));
  const lacking = unsupportedInSet(deps.barrier.ledger.features(), hello.features);
  if (lacking.length > 0) return refuse(tooOldText('the secondary', lacking));
  if (deps.dr.service() !== 'serving') return { ...refuse(TEXT.outOfService), isFinal: false };
  // The same WAL epoch in two processes means a cloned secondary. Its promoted DR secondary has a newer epoch, and is not a
  // clone.
  const isClone = elsewhere !== undefined && compareEpochs(elsewhere.walEpoch, hello.walEpoch) === 0;
  return isClone ? { ...refuse(TEXT.connectedElsewhere), isFinal: false } : undefined;
}

function refuse(reason: string): Refuse {
  return { kind: 'refuse', isFinal: true, reason };
}
