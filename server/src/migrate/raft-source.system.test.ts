import assert from 'node:assert/strict';
import { cpSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { encodeClaim } from '@holdfast/core/cluster/lease/quorum/claim';
import { openLedger } from '@holdfast/core/storage/ledger/open';
import { contents } from '@holdfast/core/storage/ledger/testing/world';
import { needBundledEtcd } from '../../../tools/need.ts';
import { leaseRecord } from '../raft/lease/record.ts';
import { etcdCommitLog } from '../raft/log/commit-log.ts';
import { createLog, truncateLog } from '../raft/log/format.ts';
import { readState } from '../raft/member/directory.ts';
import { findEtcd } from '../raft/member/find-etcd.ts';
import { testNodes } from '../raft/member/testing/nodes.ts';
import { BEHIND, CURRENT, writeStores } from '../raft/member/testing/stores.ts';
import { openStandaloneStore, STORE_FOLDERS } from '../storage/embedded.ts';
import { migrate } from './migrate.ts';

test('a Raft member as the source of a migration', async (t) => {
  process.env['HOLDFAST_ETCD'] = needBundledEtcd();
  const create = testNodes(t, await findEtcd());
  const [node, trimmed] = [await create('n', 'behind/raft'), await create('n', 'trimmed/raft')];
  const { env, folder } = node;
  const behind = dirname(folder);
  const root = dirname(behind);
  await node.found();
  await createLog(node.member.client);
  await writeStores(env, etcdCommitLog(node.member.client), { behind, current: join(root, 'current') });
  await node.stop();

  async function migrated(source: string) {
    const [configPath, path] = [join(root, 'migrate.hcl'), mkdtempSync(join(root, 'lone-'))];
    const block = (side: string, at: string) => `storage_${side} "raft" {\n  path = "${at}"\n}\n`;
    writeFileSync(configPath, block('source', source) + block('destination', path));
    await migrate({
      configPath,
      start: '',
      reset: false,
      maxParallel: 1,
      logLevel: 'error',
      environment: {},
    });
    const engine = await openStandaloneStore(path, { type: 'raft', log: env.log });
    const ledger = await openLedger(engine, await engine.acquire(), env);
    return contents(ledger).finally(() => ledger.close().then(() => engine.close()));
  }

  await t.test('gives the commits that only its log has', async () => {
    assert.deepEqual(await migrated(behind), CURRENT);
  });

  await t.test('is refused when its log does not continue its store', async () => {
    const path = dirname(trimmed.folder);
    for (const name of STORE_FOLDERS) cpSync(join(behind, name), join(path, name), { recursive: true });
    await trimmed.found();
    await truncateLog(trimmed.member.client, { oldest: 5, last: 4 });
    await trimmed.stop();
    await assert.rejects(migrated(path), /no complete and intact copy/);
  });

  await t.test('is refused when another node was active after it', async () => {
    const [a, b] = [await create('a', 'a/raft'), await create('b', 'b/raft')];
    await a.found();
    await createLog(a.member.client);
    await b.join(a);
    await a.sees('a:voter b:voter');
    await b.sees('a:voter b:voter');
    const paths = { behind: dirname(a.folder), current: dirname(b.folder) };
    await writeStores(env, etcdCommitLog(a.member.client), paths);
    const voters = (await readState(a.folder)).registry.nodes.map(({ pin }) => pin);
    const claim = { term: { number: 1, id: 't' }, edition: 0, generation: 0, voters, ms: 1000 };
    await leaseRecord(a.member.client).swap(undefined, encodeClaim({ ...claim, node: voters[0] ?? '' }));
    await Promise.all([a.stop(), b.stop()]);
    await assert.rejects(migrated(paths.current), /may lack writes, because node "a" was active after it/);
    assert.deepEqual(await migrated(paths.behind), CURRENT);
  });

  await t.test('needs no member.json', async () => {
    rmSync(join(folder, 'member.json'));
    assert.deepEqual(await migrated(behind), CURRENT);
  });

  await t.test('gives its store, unchanged by the earlier runs, when the log is lost too', async () => {
    rmSync(folder, { recursive: true });
    assert.deepEqual(await migrated(behind), BEHIND);
  });
});
