import assert from 'node:assert/strict';
import { it } from 'node:test';
import { fromHex, toHex, utf8 } from '../../base/bytes.ts';
import { testEnv } from '../../base/testing/env.ts';
import {
  type EnvelopeContext,
  openEnvelope,
  sealEnvelope,
  termOf,
  USE_CIPHER,
  USE_ENTRY,
} from './envelope.ts';

const { crypto } = testEnv('envelope');
const KEY = crypto.aeadKey(new Uint8Array(32).fill(1));
const PLACE: EnvelopeContext = {
  use: USE_ENTRY,
  barrierId: new Uint8Array(16).fill(2),
  name: utf8('shared/a'),
};
/** The worked example of docs/formats/barrier-entry.md. */
const EXAMPLE = '0000000101030303030303030303030303' + '90081783bdf86bf246e8a123968fd7e20d8b';

it('seals the worked example of the format description, and opens it', () => {
  const entropy = { bytes: (length: number) => new Uint8Array(length).fill(3) };
  assert.equal(toHex(sealEnvelope(KEY, 1, PLACE, utf8('hi'), entropy)), EXAMPLE);
  assert.deepEqual(openEnvelope(KEY, PLACE, fromHex(EXAMPLE) ?? new Uint8Array()), utf8('hi'));
});

it('decrypts only in its own context: not for another purpose, in another barrier or under another name', () => {
  const envelope = fromHex(EXAMPLE) ?? new Uint8Array();
  const others: readonly Partial<EnvelopeContext>[] = [
    { use: USE_CIPHER },
    { barrierId: new Uint8Array(16).fill(9) },
    { name: utf8('shared/b') },
  ];
  for (const other of others) assert.equal(openEnvelope(KEY, { ...PLACE, ...other }, envelope), undefined);
});

it('does not open as one of another term, although the key is the same', () => {
  const envelope = fromHex(EXAMPLE) ?? new Uint8Array();
  envelope[3] = 2;
  assert.equal(termOf(envelope), 2);
  assert.equal(openEnvelope(KEY, PLACE, envelope), undefined);
});
