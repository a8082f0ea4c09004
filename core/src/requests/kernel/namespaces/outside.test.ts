import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { DatabaseTarget } from '../../../base/databases.ts';
import { unreachableOutside } from '../../../base/testing/outside.ts';
import { findMountInCluster } from '../../../model/mounts/table.ts';
import { Sites } from '../../../testing/sites.ts';
import { Team } from '../../../testing/teams.ts';

test("a mount in a namespace gets none of the server's own credentials, unless the server allows it", async () => {
  const sites = new Sites();
  const unused = () => assert.fail('it is not called');
  sites.outside = {
    ...unreachableOutside,
    podFiles: async () => ({ caPem: 'public', token: 'of the server' }),
    aws: { call: unused, ambient: { region: unused, keys: unused, forget: unused } },
    google: { keyFile: unused, token: unused },
    databases: { session: async (_lane, target) => target.isConfined as never },
  };
  const site = await sites.add('a');
  await site.write('sys/mounts/kv', { type: 'kv' });
  await Team.create(site, 'red');
  const seenBy = async (path: string) => {
    const { store, mounts } = site.vault.core;
    const found = await store.read((tx) => findMountInCluster(tx, `${path}kv/`));
    assert.ok(found);
    return mounts
      .of(found.mount)
      .runExternal(async ({ outside, signal }) => [
        await outside.podFiles(),
        outside.aws?.ambient !== undefined,
        outside.google !== undefined,
        await outside.databases?.session('', {} as DatabaseTarget, signal, unused),
      ]);
  };
  const everything = [{ caPem: 'public', token: 'of the server' }, true, true, undefined];
  assert.deepEqual(await seenBy(''), everything);
  assert.deepEqual(await seenBy('red/'), [{ caPem: 'public', token: undefined }, false, false, true]);
  Object.assign(site.vault.core.config, { sharesCredentials: true });
  await site.restart();
  await site.write('sys/unseal', { key: site.keys.unseal });
  assert.deepEqual(await seenBy('red/'), everything);
});
