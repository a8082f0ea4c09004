/** A key service that encrypts the root key for auto-unseal: a transit engine, a cloud KMS, an HSM or a static key. */
import type { Bytes } from '../../base/bytes.ts';
import type { Signal } from '../../base/env.ts';

export type WrappedKey = {
  /** The key and key version that made `ciphertext`. It changes when the service rotates its key. Not secret. */
  readonly keyId: string;
  readonly ciphertext: Bytes;
};

/** What a seal of Vault or OpenBao got from the key service. Fields that its type does not use are empty. */
export type ForeignCiphertext = WrappedKey & { readonly iv: Bytes };

/**
 * By default a wrapper also decrypts with an earlier key of its service, which the wrapped value names. A value from another
 * node, such as a join challenge, must not choose the key.
 */
export type KeyScope = 'any-key' | 'configured-key';

export interface KeyWrapper {
  /** The label of the `seal` stanza, such as "awskms". */
  readonly type: string;
  /** Unique among the seals of a node. The type, unless the stanza names it. */
  readonly name: string;
  /** The lowest is tried first. */
  readonly priority: number;
  /** It is configured only to migrate away from it. */
  readonly disabled: boolean;
  /** Its service bills each call. */
  readonly isMetered?: boolean;
  /** Encrypts at most 128 bytes with the current version of the configured key. Rejects with SealError. */
  wrap(plaintext: Bytes, signal: Signal): Promise<WrappedKey>;
  /** Rejects with SealError. Wipe the result after use. */
  unwrap(wrapped: WrappedKey, signal: Signal, scope?: KeyScope): Promise<Bytes>;
  /** Like `unwrap`, for what the seal of this type in Vault or OpenBao has encrypted. */
  unwrapForeign(foreign: ForeignCiphertext, signal: Signal): Promise<Bytes>;
  /** Reads the seal's files as a restart would, and uses changed credentials from now on. Returns why it cannot. */
  reread?(): SealError | undefined;
}

/** The auto seals of a node as they are configured now. Without any, the node has a Shamir seal. */
export type SealSettings = {
  readonly wrappers: readonly KeyWrapper[];
  /** `enable_multiseal`. */
  readonly multiseal: boolean;
  /** False with VAULT_SEAL_REWRAP_SAFETY=disable. */
  readonly rewrapSafety: boolean;
  /** `recovery_strict`: an init creates recovery keys that cannot decrypt the root key. */
  readonly strictRecovery?: boolean;
};

/**
 * `unreachable`: no response, or a server error. `denied`: the credentials are missing, expired or lack a permission.
 * `key-unusable`: the key is missing or disabled. `wrong-key`: it does not decrypt this ciphertext.
 */
export type SealErrorKind = 'unreachable' | 'denied' | 'key-unusable' | 'wrong-key';

/** A failure of a key service. Its message is for the operator, and holds no credential. */
export class SealError extends Error {
  override readonly name = 'SealError';
  readonly kind: SealErrorKind;

  constructor(kind: SealErrorKind, message: string) {
    super(message);
    this.kind = kind;
  }
}
