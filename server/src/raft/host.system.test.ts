import assert from 'node:assert/strict';
import { mkdir, readdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { scratchFolder } from '../../../tools/scratch-folder.ts';
import { RAFT_DEFAULTS } from '../config/raft-stanza.ts';
import { systemEnv } from '../testing/system-env.ts';
import { MachineHost } from './host.ts';
import { NodeId } from './node-id.ts';

test('the member of a failed conversion gives its disk space back', async (t) => {
  const path = scratchFolder(t, 'holdfast-host-');
  const storage = { kind: 'embedded', type: 'raft', path, nodeId: 'a', raft: RAFT_DEFAULTS } as const;
  const host = new MachineHost({
    ...{ env: systemEnv(), storage, nodeId: await NodeId.read(storage) },
    ...{ port: undefined, forStandbys: [] },
  });
  await host.discardMember();
  await mkdir(join(path, 'raft/etcd/member'), { recursive: true });
  await writeFile(join(path, 'raft/member.json'), '{}');
  await host.discardMember();
  assert.deepEqual(await readdir(join(path, 'raft')), []);
});
