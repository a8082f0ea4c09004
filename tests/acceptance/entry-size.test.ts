/** `max_entry_size` above and below its default. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { follow, startSite } from '../../tools/cluster/builder.ts';
import { settled } from '../../tools/cluster/settled.ts';

test('large entries reach a DR secondary with the default limit, by the initial sync and by the WAL', async (t) => {
  const [a, b] = await Promise.all([
    startSite(t, 'a', { storageConfig: 'max_entry_size = "8MiB"' }),
    startSite(t, 'b'),
  ]);
  await a.mountSecrets();
  const half = 'x'.repeat(4_000_000);
  const write = async (name: string, ...parts: readonly string[]) => (await a.put(name, parts)).status;
  assert.equal(await write('too-large', half, half, half), 413);
  // More than fits into one frame.
  for (const name of 'abcde') assert.equal(await write(name, half, half), 200);
  await follow(a, b);
  assert.equal(await write('streamed', half, half), 200);
  await settled(a, b);
  await b.promote();
  for (const name of ['e', 'streamed']) assert.equal(String(await b.get(name)).length, 2 * half.length + 1);
});

test('a lower limit holds for secrets and policies, and not for the mount table', async (t) => {
  const site = await startSite(t, 'small', { storageConfig: 'max_entry_size = 16384' });
  await site.mountSecrets();
  const long = 'x'.repeat(10_000);
  for (const name of ['one', 'two'])
    await site.must('POST', `sys/mounts/${name}`, { type: 'kv', description: long });
  assert.equal((await site.put('fits', long)).status, 200);
  assert.match((await site.put('large', long + long)).text, /value being too large; max 16384/);
  const policy = `# ${long}${long}\npath "a" { capabilities = ["read"] }`;
  assert.equal((await site.call('PUT', 'sys/policies/acl/large', { policy })).status, 413);
});
