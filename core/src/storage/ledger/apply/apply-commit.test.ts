import assert from 'node:assert/strict';
import { test } from 'node:test';
import { UNPACED } from '../../../base/pace.ts';
import { emptyContent } from '../content.ts';
import { IndexDraft } from '../draft.ts';
import { open, write } from '../testing/world.ts';
import { decodeRecord } from '../wal/record.ts';
import { applyCommit, type Change, type IncomingCommit } from './apply-commit.ts';

async function history(value: string) {
  const { ledger, env } = await open();
  await write(ledger, { 'shared/a': value, 'local/b': value });
  await write(ledger, { 'shared/a': undefined });
  const entries = (await ledger.read(1, 1e6)).map((encoded) => ({
    encoded,
    record: decodeRecord(encoded.bytes),
  }));
  const { sha256 } = env.crypto;
  const apply = (changes: readonly Change[], expected?: IncomingCommit['expected']) =>
    applyCommit(new IndexDraft(emptyContent(1, sha256), sha256), { batches: [changes], expected }, UNPACED);
  return { entries, head: ledger.head(), apply };
}

test('the Merkle root is compared at its WAL entry, or else after the last change', async () => {
  const { entries, head, apply } = await history('1');
  const writes = entries.flatMap(({ record }) => record.ops);
  assert.equal(await apply(entries, head), 'matches');
  assert.equal(await apply(entries, (await history('2')).head), 'differs');
  assert.equal(await apply(entries.slice(0, 1), head), 'unknown');
  assert.equal(await apply(writes, { root: head.root }), 'matches');
  assert.equal(await apply(writes.slice(0, -1), { root: head.root }), 'differs');
});

test('the hash chain is checked also within one cluster', async () => {
  const [ours, theirs] = [await history('1'), await history('2')];
  const forked = [...ours.entries.slice(0, 1), ...theirs.entries.slice(1)];
  await assert.rejects(ours.apply(forked), /follows a different entry 1/);
});
