import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BACKENDS } from '../../../backends/backends.ts';
import { UNPACED } from '../../../base/pace.ts';
import type { MountEntry } from '../../../model/mounts/mount.ts';
import { changePart } from '../../../model/mounts/stored-table.ts';
import { DEFAULT_CONFIG } from '../../../model/mounts/table.ts';
import { DR, Sites } from '../../../testing/sites.ts';
import { ABILITIES } from '../../link/program.ts';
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
  return cluster.barrier.transact((tx) => changePart(tx, after, { after }, UNPACED));
}

async function versionCheck(cluster: Cluster): Promise<string> {
  const check = (await cluster.replication.readiness()).checks.find(({ name }) => name === 'version');
  return `${check?.state}: ${check?.reason}`;
}

test('the types that this release announces are those of its backends', () => {
  const types = BACKENDS.map(({ kind, name }) => (kind === 'auth' ? `auth/${name}` : name));
  assert.deepEqual(ABILITIES.types.toSorted(), [...types, 'system'].sort());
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
