/**
 * Enrolment of secondaries: what a primary stores about a secondary on first use of its activation token, and who may get the
 * root key. The root key is sent encrypted to the secondary's X25519 public key, its package key. A lineage proof shows that a
 * peer already has the replication set's keys. The hello is a connection's first frame, and a pin is a certificate's fingerprint.
 * An `inherited` secondary was taken over from the former primary in an automatic failover, and has not yet followed this one.
 */

import { type Bytes, toBase64, wipe } from '../../../base/bytes.ts';
import { sealTo } from '../../../base/sealed-box.ts';
import type { Store } from '../../../storage/barrier/store.ts';
import { holdsPackageKey, holdsPin, isSameEnrolment } from '../../link/enroll/registry.ts';
import { MalformedFrame } from '../../link/frames/wire.ts';
import type { ReplicationDeps } from '../deps.ts';
import {
  findSecondary,
  type KnownSecondary,
  listSecondaries,
  removeSecondary,
  saveSecondary,
} from '../known-secondaries.ts';
import type { Hello } from '../protocol/handshake.ts';

const X25519_BYTES = 32;

/** A secondary that passed the admission rules. `proven`: its hello had a valid lineage proof. */
export type Admitted = {
  readonly secondary: KnownSecondary;
  readonly hello: Hello;
  readonly proven: boolean;
};

type Deps = Pick<ReplicationDeps, 'env' | 'barrier'>;

export function secondaryByPin(store: Store, pin: string): Promise<KnownSecondary | undefined> {
  return store.read(async (tx) => (await listSecondaries(tx)).find((known) => holdsPin(known, pin)));
}

/**
 * Stores which cluster uses the activation token; false when another one does. This commits before anything is sent to
 * the secondary, so that a crash cannot make the token valid twice.
 */
export function claimActivation(store: Store, { secondary, hello, proven }: Admitted): Promise<boolean> {
  const { clusterId } = hello;
  // Only the hello of a running follower has the package key. Any other hello is sent before the secondary has stored the link.
  if (secondary.inherited && hello.packageKey === undefined) return Promise.resolve(true);
  // Bind the package key now. Later, a revoked cluster may have the keys for a lineage proof too.
  const binds = proven && secondary.packageKey === undefined && hello.packageKey !== undefined;
  if (
    secondary.usedBy === clusterId &&
    (secondary.proves === true || !proven) &&
    !binds &&
    !secondary.inherited
  )
    return Promise.resolve(true);
  return store.transact(async (tx) => {
    const current = await findSecondary(tx, secondary.id);
    if (current === undefined || !isSameEnrolment(current, secondary)) return false;
    if (current.usedBy !== undefined && current.usedBy !== clusterId) return false;
    const packageKey = current.packageKey ?? (binds ? hello.packageKey : undefined);
    saveSecondary(tx, {
      ...current,
      usedBy: clusterId,
      packageKey,
      inherited: undefined,
      ...(proven && { proves: true }),
    });
    // An inherited enrolment under another ID would survive the revocation of this one.
    for (const { id, usedBy, inherited } of await listSecondaries(tx))
      if (inherited && usedBy === clusterId && id !== current.id) await removeSecondary(tx, id);
    return true;
  });
}

/** The root key, encrypted to `publicKey`; undefined when that is not this secondary's package key. */
export async function encryptedRootKey(
  deps: Deps,
  admitted: Admitted,
  publicKey: Bytes,
): Promise<Bytes | undefined> {
  if (publicKey.length !== X25519_BYTES) throw new MalformedFrame('not an X25519 key');
  if (!(await bindPackageKey(deps, admitted, toBase64(publicKey)))) return undefined;
  const rootKey = deps.barrier.rootKey();
  const box = sealTo(deps.env.crypto, publicKey, 'bootstrap', rootKey);
  wipe(rootKey);
  return box;
}

/** Whether the secondary may receive a rotated root key: it must have the data, and still be enrolled with `packageKey`. */
export async function mayFollowRootKey(deps: Deps, admitted: Admitted, packageKey: Bytes): Promise<boolean> {
  return admitted.proven && bindPackageKey(deps, admitted, toBase64(packageKey));
}

/**
 * Stores `packageKey` for this secondary if it has none, and returns whether it is the secondary's package key. A key is bound by
 * the request that follows the first use of the activation token, or by a peer that holds the lineage's keys anyway. A stolen
 * certificate therefore yields only a box that cannot be opened.
 */
function bindPackageKey(
  { env, barrier }: Deps,
  { secondary, hello, proven }: Admitted,
  packageKey: string,
): Promise<boolean> {
  return barrier.transact(async (tx) => {
    const current = await findSecondary(tx, secondary.id);
    if (current?.usedBy !== hello.clusterId || !isSameEnrolment(current, secondary)) return false;
    if (current.packageKey !== undefined) return holdsPackageKey(current, packageKey);
    const activates = hello.purpose === 'bootstrap' && env.clock.now() <= current.expires;
    if (!activates && !proven) return false;
    saveSecondary(tx, { ...current, packageKey });
    return true;
  });
}
