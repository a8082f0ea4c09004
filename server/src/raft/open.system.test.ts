import assert from 'node:assert/strict';
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { utf8 } from '@holdfast/core/base/bytes';
import { MemoryLog } from '@holdfast/core/cluster/replica/testing/memory-log';
import { DamagedData } from '@holdfast/core/storage/engine/engine';
import { CURRENT_ROW, RowKeys } from '@holdfast/core/storage/ledger/layout/rows';
import { scratchFolder } from '../../../tools/scratch-folder.ts';
import { systemEnv } from '../testing/system-env.ts';
import { writeStores } from './member/testing/stores.ts';
import { openStore } from './open.ts';

test('only a member sets a damaged root aside, once, and its data stays', async (t) => {
  const root = scratchFolder(t, 'holdfast-open-');
  const env = systemEnv();
  const path = join(root, 'current');
  await writeStores(env, new MemoryLog().handle(), { behind: join(root, 'behind'), current: path });
  const openDamaged = () => {
    writeFileSync(join(path, 'db/CURRENT'), 'damaged');
    return openStore(path, { type: 'raft', log: env.log });
  };
  await assert.rejects(openDamaged(), DamagedData);
  assert.equal(existsSync(join(path, 'db.damaged')), false);

  mkdirSync(join(path, 'raft'));
  writeFileSync(join(path, 'raft/member.json'), '{}');
  const engine = await openDamaged();
  const [pointer, value] = [
    await engine.get(CURRENT_ROW),
    await engine.get(new RowKeys(1).dataRow('shared/late')),
  ];
  await engine.close();
  assert.equal(pointer, undefined);
  assert.deepEqual(Uint8Array.from(value ?? []), utf8('2'));
  await assert.rejects(openDamaged(), /damaged again: check the disk, delete .*db\.damaged/);
});
