/**
 * The frames of a root key rotation that DR and performance replication share. Each protocol also defines its own `rotation`
 * frame, number 83, which carries the rotation's writes.
 */
import { appended, bytes, frame, list, type Of, text } from '../../link/frames/fields.ts';

export const ROOT_KEY_IDS_MAX = 64;

/** The IDs of the sender's root key, and then of its retired ones. An earlier release sends none. */
export const ROOT_KEY_IDS = appended(list(ROOT_KEY_IDS_MAX, text), [], (ids) => ids.length === 0);

/** Both keys are X25519 public keys: the secondary's enrolled one, and one for this request alone. */
const REQUEST = frame(80, 'root-key-request', { rootKeyId: text, packageKey: bytes, ephemeralKey: bytes });
export type RootKeyRequest = Of<typeof REQUEST>;

const RESPONSE = frame(81, 'root-key-answer', { sealed: bytes });
export type RootKeyResponse = Of<typeof RESPONSE>;

/** The secondary has committed the last `rotation`. Until then the primary sends no further data. */
const TAKEN = frame(82, 'rotation-taken', {});

export const ROOT_KEY_FRAMES = [REQUEST, RESPONSE, TAKEN] as const;
