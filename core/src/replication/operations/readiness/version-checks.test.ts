import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BACKENDS } from '../../../backends/backends.ts';
import { UNPACED } from '../../../base/pace.ts';
import type { MountEntry } from '../../../model/mounts/mount.ts';
import { changePart } from '../../../model/mounts/stored-table.ts';
import { DEFAULT_CONFIG } from '../../../model/mounts/table.ts';
import { putJson } from '../../../storage/barrier/json-entry.ts';
import { DR, Sites } from '../../../testing/sites.ts';
import { ABILITIES, abilitiesOf, softwareOf } from '../../link/program.ts';
import { pairInSync } from '../../testing/pair.ts';
import type { Cluster } from '../../testing/world.ts';

function mount(cluster: Cluster, table: MountEntry['table'], type: string): Promise<void> {
  const after: MountEntry = {
    table,
    type,
    path: `${type}/`,
    uuid: `id-${type}`,
    accessor: `${type}_0`,
    description: '',
    local: false,
    sealWrap: false,
    externalEntropyAccess: false,
    options: null,
    config: DEFAULT_CONFIG,
    runningVersion: '',
  };
  return cluster.barrier.transact((tx) => changePart(tx, after, { after }, { pace: UNPACED }));
}

async function versionCheck(cluster: Cluster): Promise<string> {
  const check = (await cluster.replication.readiness()).checks.find(({ name }) => name === 'version');
  return `${check?.state}: ${check?.reason}`;
}

test('the types that this release announces are those of its backends', () => {
  const types = BACKENDS.map(({ kind, name }) => (kind === 'auth' ? `auth/${name}` : name));
  assert.deepEqual(ABILITIES.types.toSorted(), [...types, 'system'].sort());
});

test('the two releases called 0.1.0 are told apart by their link version', () => {
  const [first, second] = [1, 3].map((version) => ({ version, software: '0.1.0' }));
  assert.ok(first && second);
  assert.notEqual(softwareOf(first), softwareOf(second));
  assert.deepEqual(
    [first, second].map((each) => abilitiesOf(each).types.includes('transit')),
    [false, true],
  );
});

test('a mount that the secondary cannot serve fails the readiness of both sides', async () => {
  const { world, a, b } = await pairInSync();
  await mount(a, 'mounts', 'transit');
  await world.until('b has the mount', () => b.inSync(a));
  assert.match(await versionCheck(a), /^go: Both clusters run/);
  await mount(a, 'auth', 'future');
  await world.until('b has the mount', () => b.inSync(a));
  for (const cluster of [a, b]) assert.match(await versionCheck(cluster), /^stop: .*of type auth\/future\./);
  assert.equal((await b.replication.readiness()).can_take_over, false);
  await world.close();
});

test('entries in format 3 fail the readiness while a secondary cannot read them', async (t) => {
  const { world, a, b } = await pairInSync({ keys: 250 });
  const store = (key: string, format: 2 | 3) =>
    a.barrier.transact(async (tx) => putJson(tx, `shared/auth/id-cert/${key}`, {}, format));
  await mount(a, 'auth', 'cert');
  await store('before', 3);
  await b.halt();
  // The next hello announces this.
  const { format } = ABILITIES;
  t.after(() => Object.assign(ABILITIES, { format }));
  Object.assign(ABILITIES, { format: 2 });
  await b.restart(a.rootKey);
  await world.until('the entry is found', async () =>
    /^stop: .*format 3.*auth\/cert/.test(await versionCheck(a)),
  );
  await store('before', 2);
  await world.until('none is left', async () =>
    /^warn: .*No entry is in that format/.test(await versionCheck(a)),
  );
  await store('later', 3);
  assert.match(await versionCheck(a), /^stop: /);
  await world.close();
});

test('both sides warn of different API levels, but only once they run the same build', async () => {
  for (const [config, expected] of [
    [{}, /^go/],
    [{ apiLevel: '2.0.1+ent' }, /^warn Set the same vault_api_level/],
    [{ apiLevel: '2.0.1+ent', build: '9.0.0' }, /^warn Finish the upgrade/],
  ] as const) {
    const sites = new Sites();
    const [a, b] = [await sites.add('a'), await sites.add('b')];
    Object.assign(b.vault.core.config, config);
    await a.write(`${DR}/primary/enable`);
    await sites.enable(a, b);
    for (const site of [a, b]) {
      const { checks } = await site.vault.core.replication.readiness();
      const check = checks.find(({ name }) => name === 'version');
      assert.match(`${check?.state} ${check?.remedy}`, expected);
    }
  }
});
