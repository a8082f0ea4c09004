/** Tests CRLs that another library created, and malformed ones. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { eachSerial, groupOf, type RevocationList, readRevocationList } from './revocation-list.ts';
import { certify, longRevocationList, revocationList, type TestCertificate } from './testing/authority.ts';
import { readInteger } from './values.ts';

const read = (der: Uint8Array) => readRevocationList(der, async () => undefined);

function numbersOf(list: RevocationList | undefined): readonly bigint[] {
  assert.ok(list !== undefined);
  const numbers: bigint[] = [];
  for (const [group, serials] of list.serials) {
    for (const serial of eachSerial(serials)) {
      const number = readInteger(serial);
      assert.equal(groupOf(number), group);
      numbers.push(number);
    }
  }
  return numbers.sort((one, other) => (one < other ? -1 : 1));
}

test('every serial number of a list is read, whatever its length', async () => {
  const issuer = await certify('CN=root', { authority: {} });
  const numbers = [1n, 127n, 128n, 2n ** 64n, 2n ** 159n - 1n];
  const revoked = numbers.map((serial): TestCertificate => ({ ...issuer, serial }));
  const next = Date.UTC(2055, 0, 2);
  const { der } = await revocationList(issuer, revoked, next);
  const list = await read(der);
  assert.equal(list?.nextUpdate, next);
  assert.deepEqual(numbersOf(list), numbers);
  for (let length = 0; length < der.length; length++) {
    assert.equal(await read(der.subarray(0, length)), undefined);
  }
  // A damaged list may still parse, but must not throw.
  for (let at = 0; at < der.length; at++) await read(der.with(at, (der[at] ?? 0) ^ 0xff));
  assert.equal(await read(issuer.der), undefined);
});

test('a CRL without entries, or without nextUpdate, is valid', async () => {
  const issuer = await certify('CN=root', { authority: {} });
  const list = await read((await revocationList(issuer, [])).der);
  assert.deepEqual([list?.nextUpdate, list?.serials.size], [undefined, 0]);
});

test('parsing a CRL as large as public CAs publish yields to other work, and its groups are small', async () => {
  const count = 500_000;
  const der = longRevocationList(count);
  assert.ok(der.length > 17_000_000);
  let turns = 0;
  const list = await readRevocationList(der, async () => {
    turns += 1;
  });
  assert.ok(turns > 1000);
  const numbers = numbersOf(list);
  assert.deepEqual([numbers.length, numbers.at(-1)], [count, BigInt(count)]);
  const sizes = [...(list?.serials.values() ?? [])].map(({ length }) => length);
  assert.ok(Math.max(...sizes) < 65_536);
});
