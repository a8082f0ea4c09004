/** After an intended change, run this file with `UPDATE=1`, and then `npm run generate`. */
import { join } from 'node:path';
import { test } from 'node:test';
import { startSite, startUninitialized } from '../../../tools/cluster/builder.ts';
import { approle, identity, jwt, kubernetes, tokens } from './access.ts';
import { database, kv, pki, transit, wrapping } from './engines.ts';
import { backups, initialization, raft, replication } from './operations.ts';
import { Recorder } from './recorder.ts';

test('the examples for applications get the recorded responses; UPDATE=1 records them', async (t) => {
  const site = await startSite(t, 'vault');
  const recorder = new Recorder();
  const show = recorder.on(site);
  for (const examples of [kv, wrapping, transit, pki, tokens, approle, identity, jwt, kubernetes, database])
    await examples(show, site);
  recorder.compareWith('applications');
});

test('the examples for operators get the recorded responses; UPDATE=1 records them', async (t) => {
  const a = await startUninitialized(t, 'fra-1', { cluster: 'frankfurt' });
  const b = await startSite(t, 'dub-1', { cluster: 'dublin', authority: a.node.tls.authority });
  const recorder = new Recorder();
  const [onA, onB] = [recorder.on(a), recorder.on(b)];
  const directory = join(a.node.folder, 'backups');
  recorder.values.rename(directory, '/mnt/backups');
  recorder.values.rename(a.node.folder, '/var/lib/holdfast');
  await initialization(onA, a);
  await raft(onA, a);
  await backups(onA, a, directory);
  await replication(onA, a, onB, b);
  recorder.compareWith('operators');
});
