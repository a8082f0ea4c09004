import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { scratchFolder } from '../../../../../tools/scratch-folder.ts';
import { findEtcd, installCommand } from '../find-etcd.ts';

test('etcd is found on the PATH, and a missing or unfit one is named', async (t) => {
  const PATH = scratchFolder(t, 'holdfast-path-');
  const path = join(PATH, 'etcd');
  const answers = (text: string) => writeFileSync(path, `#!/bin/sh\necho '${text}'\n`, { mode: 0o700 });
  await assert.rejects(findEtcd({ PATH }), /needs etcd 3.4 or later, but no etcd was found. Install/);
  answers('etcd Version: 3.3.25');
  await assert.rejects(findEtcd({ PATH }), /is etcd 3.3.25/);
  answers('etcdctl version: 3.5.1');
  await assert.rejects(findEtcd({ PATH }), /is not etcd/);
  answers('etcd Version: 3.5.26');
  assert.deepEqual(await findEtcd({ PATH }), { path, version: '3.5.26' });
  await assert.rejects(
    findEtcd({ PATH, HOLDFAST_ETCD: `${path}-other` }),
    /HOLDFAST_ETCD \(.*\) cannot be run/,
  );
  writeFileSync(path, '#!/bin/sh\nexec sleep 60\n');
  await assert.rejects(findEtcd({ PATH }, 50), /did not report its version in time/);
});

test('the install command is that of the system, or of the one that it derives from', () => {
  assert.equal(installCommand('linux', 'ID=ubuntu\nID_LIKE=debian\n'), 'apt-get install etcd-server');
  assert.equal(
    installCommand('linux', 'ID="opensuse-leap"\nID_LIKE="suse opensuse"\n'),
    'zypper install etcd',
  );
  assert.equal(installCommand('darwin', ''), 'brew install etcd');
  assert.equal(installCommand('linux', 'ID=other\n'), undefined);
});
