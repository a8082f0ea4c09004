import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { readOrigin, writeOrigin } from './forward-protocol.ts';

const page = readFileSync(new URL('../../../docs/formats/forwarding.md', import.meta.url), 'utf8');
const example: Readonly<Record<string, unknown>> = JSON.parse(
  /```json origin\n([\s\S]*?)```/.exec(page)?.[1] ?? '',
);

test('the origin that the documentation shows is read and written', () => {
  const origin = readOrigin(JSON.stringify(example));
  assert.ok(origin !== undefined);
  assert.deepEqual(origin.ingress, {
    secure: true,
    client: { address: '10.1.2.3', port: 51_234 },
    believed: false,
    certificates: [Uint8Array.of(1, 2, 3)],
    certificateSerial: '42',
  });
  assert.equal(origin.rules.requestMsMax, 90_000);
  assert.equal(writeOrigin(origin), JSON.stringify(example));
});

test('only certificates, serial and time limit may be missing, and nothing may be of another kind', () => {
  const optional = new Set(['certificates', 'serial', 'msMax']);
  for (const name of Object.keys(example)) {
    const { [name]: _, ...rest } = example;
    assert.equal(readOrigin(JSON.stringify(rest)) !== undefined, optional.has(name), name);
    assert.equal(readOrigin(JSON.stringify({ ...example, [name]: { a: 1 } })), undefined, name);
  }
  for (const text of [undefined, '', 'null', '[]', '{', '"a"']) assert.equal(readOrigin(text), undefined);
  assert.ok(readOrigin(JSON.stringify({ ...example, later: 1 })) !== undefined);
});

test('an origin with a chroot has none of the fields that earlier versions require', () => {
  const text = JSON.stringify({ chroot: 'red/', origin: example });
  const origin = readOrigin(text);
  assert.equal(origin?.rules.chroot, 'red/');
  assert.equal(writeOrigin(origin), text);
  assert.equal(readOrigin(JSON.stringify({ chroot: null, origin: example })), undefined);
});
