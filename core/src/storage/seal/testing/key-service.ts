/** A key service in memory, with the faults of a real one. */
import { type Bytes, concat, EMPTY } from '../../../base/bytes.ts';
import type { Env, Signal } from '../../../base/env.ts';
import { orAborted } from '../../../base/scope.ts';
import { type KeyWrapper, SealError, type SealErrorKind, type SealSettings } from '../key-wrapper.ts';

export type ServiceState = 'working' | 'hanging' | Exclude<SealErrorKind, 'wrong-key'>;

const NONCE_BYTES = 12;
const MESSAGES = {
  unreachable: 'connection refused',
  denied: 'the token has expired',
  'key-unusable': 'the key is disabled',
} as const;

export class TestKeyService {
  readonly type: string;
  state: ServiceState = 'working';
  /** The credentials may encrypt, but not decrypt. */
  encryptsOnly = false;
  calls = 0;
  readonly #env: Pick<Env, 'entropy' | 'crypto'>;
  /** The key versions, by key ID, oldest first. */
  readonly #versions = new Map<string, Bytes>();
  #keyId = '';
  #rotations = 0;

  constructor(env: Pick<Env, 'entropy' | 'crypto'>, type = 'transit') {
    this.type = type;
    this.#env = env;
    this.rotate();
  }

  /** Encrypts with a new version of the key from now on. */
  rotate(): void {
    this.#rotations += 1;
    this.#keyId = `v${this.#rotations}`;
    this.#versions.set(this.#keyId, this.#env.entropy.bytes(32));
  }

  /** Deletes all versions but the current one. */
  trim(): void {
    for (const keyId of this.#versions.keys()) if (keyId !== this.#keyId) this.#versions.delete(keyId);
  }

  /** Returns a key wrapper, as one `seal` stanza yields it. */
  wrapper(
    stanza: Partial<Pick<KeyWrapper, 'name' | 'priority' | 'disabled' | 'isMetered'>> = {},
  ): KeyWrapper {
    const { crypto, entropy } = this.#env;
    return {
      type: this.type,
      name: stanza.disabled ? `${this.type}-disabled` : this.type,
      priority: 1,
      disabled: false,
      ...stanza,
      wrap: async (plaintext, signal) => {
        await this.#admit(signal);
        const nonce = entropy.bytes(NONCE_BYTES);
        const key = crypto.aeadKey(this.#versions.get(this.#keyId) ?? EMPTY);
        return { keyId: this.#keyId, ciphertext: concat(nonce, key.seal(nonce, plaintext, EMPTY)) };
      },
      unwrapForeign: (foreign, signal) => this.wrapper().unwrap(foreign, signal),
      unwrap: async ({ keyId, ciphertext }, signal) => {
        await this.#admit(signal);
        if (this.encryptsOnly) throw new SealError('denied', 'permission denied');
        const key = this.#versions.get(keyId);
        const [nonce, sealed] = [ciphertext.subarray(0, NONCE_BYTES), ciphertext.subarray(NONCE_BYTES)];
        const plaintext = key && crypto.aeadKey(key).open(nonce, sealed, EMPTY);
        if (plaintext === undefined) throw new SealError('wrong-key', 'message authentication failed');
        return plaintext;
      },
    };
  }

  async #admit(signal: Signal): Promise<void> {
    this.calls += 1;
    if (this.state === 'hanging') await orAborted(new Promise(() => undefined), signal);
    else if (this.state !== 'working') throw new SealError(this.state, MESSAGES[this.state]);
  }
}

export function sealsOf(...wrappers: readonly KeyWrapper[]): SealSettings {
  const multiseal = wrappers.filter(({ disabled }) => !disabled).length > 1;
  return { wrappers, multiseal, rewrapSafety: true };
}
