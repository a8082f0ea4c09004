import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { utf8 } from '@holdfast/core/base/bytes';
import { until } from '../../../../../tools/cluster/node.ts';
import { needEtcd } from '../../../../../tools/need.ts';
import { systemEnv } from '../../../testing/system-env.ts';
import { rewriteFiles } from '../erase.ts';
import { memberFlags, WAL_FILES } from '../flags.ts';
import { openEtcdEngine } from '../open.ts';
import { startEtcd } from '../testing/etcd-cluster.ts';

const GONE = 'name-or-value-that-goes';

test('a deleted row is left only in WAL files that etcd no longer keeps', async (t) => {
  const etcd = await startEtcd(needEtcd(), 1, memberFlags());
  t.after(() => etcd.stop());
  const engine = openEtcdEngine(etcd.client, { type: 'raft' });
  const fence = await engine.acquire();
  await engine.commit(
    [GONE, 'stays'].map((key) => ({ key, value: utf8(key) })),
    fence,
  );
  await engine.commit([{ key: GONE, value: undefined }], fence);
  const options = { log: systemEnv().log, isWanted: () => true, hasDiskSpace: () => true };
  await assert.rejects(
    rewriteFiles(etcd.client, { ...options, isWanted: () => false, hasDiskSpace: () => false }),
    /too full/,
  );
  assert.equal(await rewriteFiles(etcd.client, options), true);

  const member = join(etcd.folder, 'data-0/member');
  const files = (kind: string) =>
    readdirSync(join(member, kind)).flatMap((name) => (name.endsWith(`.${kind}`) ? `${kind}/${name}` : []));
  const indexIn = (name = '-0') => Number.parseInt(name.slice(name.indexOf('-') + 1), 16);
  const kept = files('wal').slice(-WAL_FILES);
  assert.deepEqual(
    ['snap/db', ...kept].filter((name) => readFileSync(join(member, name)).includes(GONE)),
    [],
  );
  // A snapshot releases the older files.
  await until('etcd takes a snapshot', async () => indexIn(files('snap').at(-1)) > indexIn(kept[0]));
  assert.deepEqual(await engine.get('stays'), utf8('stays'));
});
