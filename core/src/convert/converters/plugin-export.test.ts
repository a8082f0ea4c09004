import assert from 'node:assert/strict';
import { test } from 'node:test';
import { pluginKeys } from '../../backends/plugins/backend.ts';
import { putEntry } from '../../backends/plugins/entries.ts';
import { LOCAL_ENTRIES } from '../../backends/plugins/storage-paths.ts';
import { isolationOf } from '../../backup/isolation.ts';
import { text, utf8 } from '../../base/bytes.ts';
import { ENTRY_BYTES_MAX } from '../../base/limits.ts';
import { MEMORY_SHA256, MemoryPlugins } from '../../base/testing/plugins.ts';
import { mountView } from '../../model/mounts/split-view.ts';
import { findMountInCluster } from '../../model/mounts/table.ts';
import { viewOf } from '../../storage/barrier/view.ts';
import { converted } from '../../testing/convert/converted.ts';
import { exported } from '../../testing/convert/exported.ts';
import { TokenSource } from '../../testing/convert/token-source.ts';

test("a plugin's entries return whole and in one tree, and its leases as they came", async (t) => {
  const [source, plugins] = [new TokenSource(), new MemoryPlugins()];
  plugins.install('secret', { type: 'secret', paths: {}, setup: () => ({ handle: async () => ({}) }) });
  const entries = {
    large: 'x'.repeat(ENTRY_BYTES_MAX + 1),
    empty: '',
    '/sys/token/salt': 'own',
    moved: 'old',
  };
  const mount = source.mount('k8s/', 'kubernetes', { running_plugin_version: 'v0.9.0+builtin' });
  for (const [key, value] of Object.entries(entries)) mount.put(key, value);
  source.lease('k8s/creds/app/one', source.token(), { data: { name: 'app' } });
  const outside = { ...isolationOf(source.env, () => undefined).outside, plugins };
  const { site } = await converted(t, source, { env: source.env, outside, keepsClosed: true });
  await site.write('sys/plugins/catalog/secret/kubernetes', { command: 'secret', sha256: MEMORY_SHA256 });
  await source.env.clock.advance(3000);
  const uuid = await site.vault.core.store.transact(async (tx) => {
    const { mount: entry } = (await findMountInCluster(tx, 'k8s/')) ?? assert.fail();
    const local = viewOf(await mountView(tx, entry, pluginKeys.localPaths), LOCAL_ENTRIES);
    await putEntry(local, source.env, 'moved', utf8('new'));
    return entry.uuid;
  });

  const { target, losses } = await exported(site);
  assert.deepEqual(losses, []);
  const stored = async (key: string) => text((await target.get(key)) ?? assert.fail(key));
  for (const [key, value] of Object.entries({ ...entries, moved: 'new' }))
    assert.ok((await stored(`logical/${uuid}/${key}`)) === value, key);
  const { data, secret } = JSON.parse(await stored('sys/expire/id/k8s/creds/app/one'));
  assert.deepEqual(
    [data, secret.internal_data],
    [{ name: 'app' }, { secret_type: 'secret_otp_type', otp: 'k8s/creds/app/one' }],
  );
});
