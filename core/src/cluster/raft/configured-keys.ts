/**
 * Restricts the seals to unwrapping with the key that their `seal` stanza names. A joining node must be configured with the
 * cluster's key: credentials that merely reach that key are not enough.
 */
import type { KeyWrapper } from '../../storage/seal/key-wrapper.ts';
import type { SealDeps } from '../../storage/seal/seal.ts';

export function withConfiguredKeysOnly({ seals, sealMemory }: SealDeps): SealDeps {
  // The health of a seal is tracked by object identity, so each wrapper is created once.
  const known = new WeakMap<KeyWrapper, KeyWrapper>();
  const restricted = (wrapper: KeyWrapper): KeyWrapper => {
    const { type, name, priority, disabled } = wrapper;
    return known.getOrInsertComputed(wrapper, () => ({
      ...{ type, name, priority, disabled },
      wrap: (plaintext, signal) => wrapper.wrap(plaintext, signal),
      unwrapForeign: (foreign, signal) => wrapper.unwrapForeign(foreign, signal),
      unwrap: (wrapped, signal) => wrapper.unwrap(wrapped, signal, 'configured-key'),
    }));
  };
  return { sealMemory, seals: seals && (() => ({ ...seals(), wrappers: seals().wrappers.map(restricted) })) };
}
