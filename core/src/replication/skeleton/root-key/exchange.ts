/**
 * How a root key gets from a primary to an admitted secondary: encrypted twice to X25519 public keys (two nested sealed boxes).
 *
 * The inner box is to the secondary's enrolled package key, so a stolen certificate yields nothing. That key is stored under the
 * retired root key, so the outer box is to a key that exists only in memory, for one request: recorded frames cannot be decrypted
 * even with the retired keys and every disk. TLS authenticates the primary, and the ID ties the key to the replicated data.
 */
import { type Bytes, wipe } from '../../../base/bytes.ts';
import type { Crypto } from '../../../base/crypto.ts';
import { Fault } from '../../../base/refusal.ts';
import { openBox, sealTo } from '../../../base/sealed-box.ts';
import type { BarrierControl } from '../../../storage/barrier/barrier.ts';
import { rootKeyId } from '../../../storage/barrier/root-keys.ts';
import { loadPair, type StoredKeyPair } from '../../link/enroll/credentials.ts';
import { MalformedFrame } from '../../link/frames/wire.ts';
import type { RootKeyRequest, RootKeyResponse } from './frames.ts';

export type SendRootKeyRequest = (request: RootKeyRequest) => Promise<RootKeyResponse>;

/** How long a rotation waits for a connected secondary: the exchange, two calls to its key service, and a commit. */
export const ROTATION_WAIT_MS = 3000;

const X25519_BYTES = 32;

/** Requests the root key `id` from the primary. Wipe it after use. */
export async function requestRootKey(
  crypto: Crypto,
  packageKey: StoredKeyPair,
  id: string,
  send: SendRootKeyRequest,
): Promise<Bytes> {
  const [enrolled, ephemeral] = [loadPair(packageKey), crypto.x25519Generate()];
  try {
    const keys = { packageKey: enrolled.publicKey, ephemeralKey: ephemeral.publicKey };
    const { sealed } = await send({ kind: 'root-key-request', rootKeyId: id, ...keys });
    const inner = openBox(crypto, ephemeral, 'root key', sealed);
    const rootKey = inner && openBox(crypto, enrolled, 'root key', inner);
    if (rootKey === undefined || rootKeyId(crypto, rootKey) !== id)
      throw new Fault(`the primary did not send the root key ${id}`);
    return rootKey;
  } finally {
    wipe(ephemeral.privateKey);
  }
}

/**
 * Responds to a root key request. `isEnrolled` reads the registry again, because the secondary may have been revoked since its
 * handshake.
 */
export async function serveRootKeyRequest(
  crypto: Crypto,
  barrier: Pick<BarrierControl, 'heldRootKey'>,
  { rootKeyId: id, packageKey, ephemeralKey }: RootKeyRequest,
  isEnrolled: (packageKey: Bytes) => Promise<boolean>,
): Promise<RootKeyResponse> {
  if (packageKey.length !== X25519_BYTES || ephemeralKey.length !== X25519_BYTES)
    throw new MalformedFrame('not an X25519 key');
  if (!(await isEnrolled(packageKey))) throw new Fault('requested a root key without valid credentials');
  const rootKey = barrier.heldRootKey(id);
  if (rootKey === undefined) throw new Fault('requested a root key that this cluster does not hold');
  try {
    const inner = sealTo(crypto, packageKey, 'root key', rootKey);
    return { kind: 'root-key-answer', sealed: sealTo(crypto, ephemeralKey, 'root key', inner) };
  } finally {
    wipe(rootKey);
  }
}
