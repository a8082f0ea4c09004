/** The seals and keyrings of genuine sources. Those of the clouds are in ../seals. */
import assert from 'node:assert/strict';
import { appendFileSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { stanza } from '@holdfast/server/seal/testing/open-seal';
import { packFileStorage } from '@holdfast/server/snapshot/file-storage';
import { staticSeal } from '../../../tools/cluster/builder.ts';
import { activeOf } from '../../../tools/cluster/node.ts';
import { scratchFolder } from '../../../tools/scratch-folder.ts';
import { keyOf, opened, opensWithSeal, received, snapshotOf } from './opened.ts';
import { programOf, sourceCli, startSource } from './source.ts';

test('OpenBao opens with a static seal, and its sealed namespace with its own shares', async (t) => {
  const seal = staticSeal();
  const source = await startSource(t, 'openbao', { seal });
  const { data } = await source.must('POST', 'sys/namespaces/team', {
    seal: 'seal "shamir" {\nshares = 3\nthreshold = 2\n}',
  });
  for (const key of data.key_shares.slice(1))
    await source.must('POST', 'sys/namespaces/team/unseal', { key });
  await source.must('POST', 'team/sys/namespaces/child', {});
  await assert.rejects(
    opensWithSeal(t, source, seal),
    /team\/ has its own seal|does not decrypt the entry namespaces/,
  );
  const open = await opensWithSeal(t, source, seal, { namespaceKeys: [keyOf(data.key_shares, 'hex')] });
  assert.equal(open.product, 'openbao');
});

test('the data of Vault 1.1.3 opens as files, after a move to Raft, and after a migration to a transit seal', async (t) => {
  const folder = scratchFolder(t, 'holdfast-seal-');
  const [files, raft, plan] = [join(folder, 'files'), join(folder, 'raft'), join(folder, 'migrate.hcl')];
  const source = await startSource(t, 'vault-v1.1.3', { storage: 'file', dataFolder: files });
  const { node } = source;
  await source.must('POST', 'sys/rotate');
  await node.stop('SIGTERM');
  const first = await received((await packFileStorage(files)).bytes);
  const keys = { unsealKey: keyOf(source.keys), clusterId: first.clusterId };
  await opened(first, keys);

  mkdirSync(raft);
  const target = `"raft" {\npath = "${raft}"\nnode_id = "source"\nperformance_multiplier = 1\n}\n`;
  writeFileSync(
    plan,
    `storage_source "file" {\npath = "${files}"\n}\nstorage_destination ${target}cluster_addr = "https://127.0.0.1:${node.clusterPort}"`,
  );
  node.launch = { ...node.launch, program: programOf('vault-2.0.1') };
  await sourceCli(source, ['operator', 'migrate', `-config=${plan}`]);
  node.reconfigure(/"file" \{[^}]*\}/, target);
  await node.start();
  await source.unseal();
  await activeOf([source]);
  assert.equal((await opened(await snapshotOf(source), keys)).product, 'vault');

  const service = await startSource(t, 'openbao', { storage: 'inmem' });
  await service.must('POST', 'sys/mounts/transit', { type: 'transit' });
  const seal = stanza('transit', {
    address: service.node.address,
    token: service.rootToken,
    tls_skip_verify: 'true',
    mount_path: 'transit',
    key_name: 'seal',
  });
  await node.stop('SIGTERM');
  appendFileSync(node.configFile, `\n${seal}`);
  await node.start();
  for (const key of source.keys.slice(1)) await source.must('PUT', 'sys/unseal', { key, migrate: true });
  await activeOf([source]);
  await opensWithSeal(t, source, seal, keys);
});
