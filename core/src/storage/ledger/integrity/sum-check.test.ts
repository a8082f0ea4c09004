import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8 } from '../../../base/bytes.ts';
import { open, tamper, write } from '../testing/world.ts';

async function filled() {
  const opened = await open();
  const entries = Array.from({ length: 1500 }, (_, i) => [
    `${i % 9 === 0 ? 'local' : 'shared'}/k${i}`,
    `${i}`,
  ]);
  await write(opened.ledger, Object.fromEntries(entries));
  return opened;
}

test('intact data passes, while keys before and behind the scan are written, added and deleted', async () => {
  const { ledger } = await filled();
  const seen: number[] = [];
  const step = async (checked: number) => {
    const n = seen.push(checked);
    const changes = {
      [`shared/k1${n}`]: 'x',
      [`shared/k9${n}`]: undefined,
      [`shared/z${n}`]: 'new',
      'local/k0': `${n}`,
    };
    if (n < 10) await write(ledger, changes);
  };
  assert.equal(await ledger.isIntact(step), true);
  assert.ok((seen[0] ?? 0) < 1500 && (seen.at(-1) ?? 0) >= 1500);
});

test('a running check adds no hashing to the commits, and follows a key that one commit writes twice', async (t) => {
  const { ledger, env } = await filled();
  const { mock } = t.mock.method(env.crypto, 'sha256');
  const counts: number[] = [];
  const writeThrice = async () => {
    mock.resetCalls();
    await Promise.all(['a', 'b', 'c'].map((value) => write(ledger, { 'local/k9': value + counts.length })));
    counts.push(mock.callCount());
  };
  await writeThrice();
  assert.equal(await ledger.isIntact(async () => (counts.length < 2 ? writeThrice() : undefined)), true);
  assert.equal(counts[1], counts[0]);
});

for (const [damage, key, value] of [
  ['changed', 'shared/k7', utf8('rotten')],
  ['missing', 'local/k9', undefined],
  ['surplus', 'shared/surplus', utf8('7')],
] as const) {
  test(`a ${damage} entry fails the check`, async () => {
    const { ledger, disk } = await filled();
    await tamper(disk, [{ key: `g/1/data/${key}`, value }]);
    assert.equal(await ledger.isIntact(async () => undefined), false);
  });
}
