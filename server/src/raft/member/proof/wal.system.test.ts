import assert from 'node:assert/strict';
import { appendFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { scratchFolder } from '../../../../../tools/scratch-folder.ts';
import { commitLog, logEnd } from '../wal.ts';

/** A log with two entries. That etcd reads such records is tested in member.system.test.ts. */
async function twoEntries(t: TestContext): Promise<{ data: string; file: string }> {
  const data = scratchFolder(t, 'holdfast-wal-');
  const file = join(data, 'member/wal/0-0.wal');
  mkdirSync(join(data, 'member/wal'), { recursive: true });
  writeFileSync(file, Buffer.alloc(1024));
  await commitLog(data, 'ffffffffffffffff');
  await commitLog(data, 'ffffffffffffffff');
  return { data, file };
}

test('a record that a crash cut short is replaced', async (t) => {
  const { data, file } = await twoEntries(t);
  appendFileSync(file, readFileSync(file).subarray(0, 30));
  assert.equal((await logEnd(data)).index, 2);
  await commitLog(data, 'ffffffffffffffff');
  assert.equal((await logEnd(data)).index, 3);
  assert.ok(readFileSync(file).includes('{"id":18446744073709551615,'));
});

test('a damaged record is refused, and nothing after it is cut off', async (t) => {
  const { data, file } = await twoEntries(t);
  const damaged = readFileSync(file);
  damaged.write('x', damaged.indexOf('isPromote'));
  writeFileSync(file, damaged);
  await assert.rejects(commitLog(data, '1'), /is damaged at byte 0/);
  assert.deepEqual(readFileSync(file), damaged);
});
