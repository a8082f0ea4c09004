/**
 * Opens a received snapshot with its unseal key or its auto seal. The barrier authenticates each entry alone. The sealed checksums
 * also show that none was removed or replaced by an older one, so they are verified before anything is read.
 */
import { type Bytes, tryText } from '../../base/bytes.ts';
import type { Env, Signal } from '../../base/env.ts';
import { badRequest, Refusal } from '../../base/refusal.ts';
import { createScope } from '../../base/scope.ts';
import { type KeyWrapper, SealError } from '../../storage/seal/key-wrapper.ts';
import { asSealError, problemOf } from '../../storage/seal/seal-calls.ts';
import { type Blob, blobOf, unwrapBlob } from './blob.ts';
import { decryptWith, type Keyring } from './keyring.ts';
import { OpenSource } from './open-source.ts';
import { inMigration, RECOVERY_KEY, WRAPPED_ROOT_KEY } from './seal-entries.ts';
import type { SourceSnapshot } from './snapshot.ts';
import { keyringUnder, unsealShamir } from './unseal.ts';

export type SourceKeys = {
  readonly unsealKey?: Bytes | undefined;
  /** The configured auto seals. Each of the source's type is tried, the disabled ones too. */
  readonly wrappers?: readonly KeyWrapper[] | undefined;
  readonly signal?: Signal | undefined;
  /** The cluster ID of the snapshot that these keys opened before. */
  readonly clusterId?: string | undefined;
  /** Unseal keys of OpenBao's sealed namespaces, in any order. */
  readonly namespaceKeys?: readonly Bytes[] | undefined;
};

type Reason = 'wrong-key' | 'rekeyed' | 'other-cluster' | 'no-seal' | 'seal-failed';

/** The given keys did not open the snapshot, but others may. */
export class NotOpened extends Refusal {
  readonly reason: Reason;

  constructor(reason: Reason, message: string) {
    super(400, message);
    this.reason = reason;
  }
}

/** `unwrap` gives undefined for what this seal has not encrypted. */
type Unsealed = { readonly keyring: Keyring; unwrap(blob: Blob): Promise<Bytes | undefined> };

const SEALED_SUMS = 'SHA256SUMS.sealed';

/** Opens the snapshot. Throws NotOpened if these keys do not open it, or another Refusal for a snapshot that no key will open. */
export async function openSource(env: Env, snapshot: SourceSnapshot, keys: SourceKeys): Promise<OpenSource> {
  const { seal, spool, sums, sealedSums } = snapshot;
  if (keys.clusterId !== undefined && keys.clusterId !== snapshot.clusterId)
    throw new NotOpened('other-cluster', 'the snapshot is from another cluster than the earlier ones');
  const isShamir = seal.type === 'shamir';
  const { keyring, unwrap } = isShamir
    ? byUnsealKey(env, snapshot, keys)
    : await byAutoSeal(env, snapshot, keys);
  try {
    if (snapshot.kind === 'raft' && !hasSameLines(await unwrap(blobOf(SEALED_SUMS, sealedSums)), sums))
      throw badRequest(
        `the snapshot was modified, or taken during a rekey or seal migration: ${SEALED_SUMS} does not match its checksums`,
      );
    let recoveryKey: Bytes | undefined;
    if (!isShamir && seal.shares > 0) {
      recoveryKey = await unwrap(blobOf(RECOVERY_KEY, spool.get(RECOVERY_KEY)));
      if (recoveryKey === undefined)
        throw inMigration('its recovery key is encrypted by another seal than its root key');
    }
    return new OpenSource(env, snapshot, { keyring, recoveryKey, namespaceKeys: keys.namespaceKeys ?? [] });
  } catch (error) {
    keyring.wipe();
    throw error;
  }
}

/** Vault writes the two lists of checksums separately, each in a random order. */
function hasSameLines(unsealed: Bytes | undefined, sums: Bytes): boolean {
  const [one, other] = [unsealed, sums].map(
    (bytes) => bytes && tryText(bytes)?.split('\n').sort().join('\n'),
  );
  return one !== undefined && one === other;
}

function byUnsealKey(
  { crypto }: Env,
  { spool, seal }: SourceSnapshot,
  { unsealKey, clusterId }: SourceKeys,
): Unsealed {
  const keyring = unsealKey && unsealShamir(crypto, spool, '', unsealKey);
  if (unsealKey !== undefined && keyring !== undefined)
    return { keyring, unwrap: async ({ ciphertext }) => decryptWith(crypto, unsealKey, ciphertext) };
  const needed = `${seal.threshold} of the ${seal.shares} unseal keys`;
  throw clusterId === undefined
    ? new NotOpened(
        'wrong-key',
        `the keys do not open the snapshot: it needs ${needed} that the source cluster had when it was taken`,
      )
    : new NotOpened('rekeyed', `the source cluster was rekeyed: enter ${needed} that it has now`);
}

async function byAutoSeal(env: Env, { spool, seal }: SourceSnapshot, keys: SourceKeys): Promise<Unsealed> {
  const { wrappers = [], signal = createScope().signal } = keys;
  const wrappedRootKey = blobOf(WRAPPED_ROOT_KEY, spool.get(WRAPPED_ROOT_KEY));
  const failed = (problem: string) =>
    new NotOpened('seal-failed', `no configured seal opens the snapshot: ${problem}`);
  const problems: string[] = [];
  for (const wrapper of wrappers.filter(({ type }) => type === seal.type)) {
    const attempt = (blob: Blob) => unwrapBlob(env, wrapper, blob, signal).catch(asSealError);
    const unwrapped = await attempt(wrappedRootKey);
    if (unwrapped instanceof SealError) {
      problems.push(problemOf(wrapper, unwrapped));
      continue;
    }
    return {
      keyring: keyringUnder(env.crypto, spool, '', unwrapped),
      async unwrap(blob) {
        const result = await attempt(blob);
        if (!(result instanceof SealError)) return result;
        if (result.kind === 'wrong-key') return undefined;
        throw failed(problemOf(wrapper, result));
      },
    };
  }
  if (problems.length > 0) throw failed(problems.join('; '));
  throw new NotOpened(
    'no-seal',
    `the snapshot is encrypted by an auto seal, and recovery keys cannot open it: add the seal "${seal.type}" stanza of the source cluster to the configuration of this server, with "disabled = true" to use it only for reading the snapshot, or migrate the source to a Shamir seal`,
  );
}
