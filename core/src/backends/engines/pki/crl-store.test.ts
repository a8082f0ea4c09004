import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Catalog, Issuer, NamedKey } from './catalog.ts';
import { missingListWarnings } from './crl-store.ts';

/** The other fields are of no interest here. */
function issuerOf(id: string, keyHash: string, usage: readonly string[]): Issuer {
  return { id, name: '', subjectHash: 'subject', keyHash, settings: { usage } } as Issuer;
}

test('the warnings for one issuer do not search for the keys of the others', () => {
  let reads = 0;
  const keyOf = ({ keyHash }: Issuer) =>
    ({
      get keyHash() {
        reads += 1;
        return keyHash;
      },
    }) as NamedKey;
  const own = issuerOf('own', 'key', []);
  const warned = (...others: Issuer[]) => {
    const issuers = [own, ...others];
    reads = 0;
    const catalog: Catalog = {
      issuers,
      keys: issuers.map(keyOf),
      defaultIssuer: '',
      defaultKey: '',
      followsLatest: false,
      changeTime: 0,
    };
    return { warnings: missingListWarnings(catalog, [own]).length, reads };
  };
  const others = Array.from({ length: 20 }, (_, n) => issuerOf(`other-${n}`, `key-${n}`, ['crl-signing']));
  assert.deepEqual(warned(...others), { warnings: 1, reads: warned().reads });
  assert.equal(warned(...others, issuerOf('reissued', 'key', ['crl-signing'])).warnings, 0);
});
