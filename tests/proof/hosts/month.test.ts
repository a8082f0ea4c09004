/** A month of backups in distant buckets of other projects, with Object Lock and without the permission to delete. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { test } from 'node:test';
import { listAll } from '@holdfast/core/backup/listing';
import { writeMonth } from '../../../server/src/backup/testing/month.ts';
import { type DistantBucket, STORES, startBucket } from '../../../tools/cluster/bucket.ts';
import { type Site, startSite } from '../../../tools/cluster/builder.ts';
import { expectExit } from '../../../tools/cluster/cli.ts';
import { until } from '../../../tools/cluster/node.ts';

process.env['AWS_EC2_METADATA_DISABLED'] = 'true';

/** Runs a command, and returns its output with the number of requests that the bucket got meanwhile. */
async function run(site: Site, bucket: DistantBucket, ...words: readonly string[]) {
  const before = bucket.requests.length;
  const { stdout, stderr } = expectExit(await site.cli(words, { env: bucket.env }), 0);
  return { said: stdout + stderr, requests: bucket.requests.length - before };
}

for (const store of STORES) {
  test(`${store}: a month of files costs few requests, and restores after each was overwritten or deleted`, async (t) => {
    const bucket = await startBucket(t, store);
    const month = await writeMonth(t, {
      days: 30,
      everyMinutes: 15,
      secrets: 100,
      settings: bucket.settings,
    });
    assert.ok(
      month.written.size > 2880 && month.files.size < 250,
      `${month.files.size} of ${month.written.size}`,
    );
    await bucket.upload(month.written);
    bucket.deniesDeletes = true;
    const restoreOn = async (name: string, ...flags: readonly string[]) => {
      const site = await startSite(t, name);
      const words = ['operator', 'dr', 'backup', 'restore', '-force', `-from=${bucket.url}`, ...flags];
      const restored = await run(site, bucket, ...words);
      await site.unseal([month.keys.key]);
      site.rootToken = month.keys.token;
      return { site, ...restored };
    };

    const { site, said, requests } = await restoreOn('a', '-replace-original');
    assert.ok(requests < 150, `${requests} requests for a restore`);
    assert.doesNotMatch(said, /earlier versions/);
    await until('the cluster has continued the backup', async () => {
      const [row] = (await site.read('sys/replication/dr/backup/status')).backups;
      return row.last_verified !== '' && row.running === null;
    });
    const status = await run(site, bucket, 'operator', 'dr', 'backup', 'status');
    assert.ok(status.requests < 20, `${status.requests} requests for the status`);
    const list = await run(site, bucket, 'operator', 'dr', 'backup', 'list');
    assert.ok(list.requests < 20, `${list.requests} requests for the list`);
    assert.doesNotMatch(list.said, /WARNING|cannot be restored/);
    const { time, path, value } = month.dayEnds[3] ?? assert.fail();
    const name = path.replace('/data/', '/');
    await site.must('DELETE', path.replace('/data/', '/metadata/'));
    const recovery = await run(site, bucket, 'recover', `-time=${time}`, name);
    assert.equal((await site.read(path)).data.value, value);
    assert.ok(recovery.requests < 200, `${recovery.requests} requests for a recovery`);

    const stored = await listAll(bucket.near, '');
    await bucket.upload(
      stored.filter((_, n) => n % 2 === 0).map(({ name, bytes }) => [name, randomBytes(bytes + 256)]),
    );
    for (const { name } of stored.filter((_, n) => n % 3 === 0 || n % 2 === 1))
      await bucket.near.delete(name);
    await site.must('DELETE', path.replace('/data/', '/metadata/'));
    await site.read('sys/replication/dr/backup/status');
    assert.match((await run(site, bucket, 'recover', `-time=${time}`, name)).said, /intact earlier versions/);
    assert.equal((await site.read(path)).data.value, value);
    await site.stop('SIGKILL');
    const afterAttack = await restoreOn('b', `-time=${time}`);
    assert.match(
      afterAttack.said,
      /overwritten or deleted in the bucket: (\d+) of \1\. Their intact earlier versions/,
    );
    assert.equal((await afterAttack.site.read(path)).data.value, value);
  });
}
