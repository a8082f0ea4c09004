/** Records the first start of a real server on the folder of a DR secondary that the release of format 2 left. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { cpSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { readCurrent, readHead } from '../../../core/src/storage/ledger/layout/generations.ts';
import { RowKeys } from '../../../core/src/storage/ledger/layout/rows.ts';
import { nodeCrypto } from '../../../server/src/crypto/node-crypto.ts';
import { openLevelEngine } from '../../../server/src/storage/level.ts';
import type { Cleanup } from '../../../tools/cluster/builder.ts';
import { ClusterNode } from '../../../tools/cluster/node.ts';
import { ROOT } from '../../../tools/layers.ts';
import { smallDisk } from '../../chaos/small-disk.ts';
import type { Recording } from './recording.ts';
import { DISK_MIB, Tracer } from './traced.ts';

export async function recordConversion(t: Cleanup, output: string): Promise<Recording> {
  const dataFolder = smallDisk(t, 'converted', DISK_MIB);
  const disk = dirname(dataFolder);
  execFileSync('tar', ['xzf', join(ROOT, 'tests/acceptance/stored/format-2.tar.gz'), '-C', disk]);
  cpSync(join(disk, 'b'), dataFolder, { recursive: true });
  const tracer = new Tracer(output, dataFolder);
  const node = await ClusterNode.create({
    name: 'b',
    folder: join(disk, 'node'),
    dataFolder,
    launch: tracer.launch,
  });
  t.after(() => node.retire());
  await node.start();
  await tracer.stop(node, 'SIGTERM');
  const stored = JSON.parse(readFileSync(join(disk, 'keys.json'), 'utf8'));
  return {
    about: 'a conversion',
    trace: tracer.trace(),
    configFile: node.configFile,
    dataFolder,
    initialized: 0,
    own: { keys: stored.unseal_keys_b64.slice(1), rootToken: stored.root_token, writes: [] },
    followed: undefined,
    roles: [{ passing: ['secondary'], asked: 0, settled: 0 }],
    heads: [],
    roots: new Map(),
    converted: await headOf(join(disk, 'b', 'db')),
  };
}

async function headOf(folder: string): Promise<Recording['converted']> {
  const { sha256 } = nodeCrypto();
  const engine = await openLevelEngine(folder, { type: 'raft' });
  const document = await readHead(engine, new RowKeys((await readCurrent(engine, sha256)) ?? 0), sha256);
  await engine.close();
  assert.ok(document !== undefined);
  return document;
}
