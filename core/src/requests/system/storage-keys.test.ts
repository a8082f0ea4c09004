import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EMPTY } from '../../base/bytes.ts';
import { familyOf } from '../../model/logical/key-table.ts';
import { asInSnapshot } from '../../model/logical/recovery.ts';
import { mountPrefix } from '../../model/mounts/mount.ts';
import { findMountInCluster } from '../../model/mounts/table.ts';
import { RecoveryWorld } from '../../testing/recovery.ts';
import { declaredKeysOnly, KEY_TABLES } from './testing/declared-keys.ts';

test('no row is hidden by an earlier one', () => {
  for (const { title, keys } of KEY_TABLES) {
    for (const family of keys.families.filter(({ names }) => names === undefined))
      assert.equal(familyOf(keys, family.keys.replace(/\/$/, '/name')), family, `${title}: ${family.keys}`);
  }
});

test('no credential, key or revocation is recovered without regard to later writes', () => {
  const unfollowed = KEY_TABLES.flatMap(({ keys }) => keys.families).filter(
    (family) =>
      ['credential', 'key-material', 'revocation'].includes(family.class) && family.recover === asInSnapshot,
  );
  assert.deepEqual(
    unfollowed.map(({ keys }) => keys),
    // A recovered namespace takes only the settings of these, and generates new key pairs.
    ['shared/identity/oidc/key/'],
  );
});

test('a write to an undeclared key is reported, and a recovery refuses that key in its dry run', async () => {
  const [world, reported] = [new RecoveryWorld(), new Set<string>()];
  world.checkWrite = declaredKeysOnly((key) => reported.add(key));
  const { a } = await RecoveryWorld.with({ ssh: 'ssh' }, world);
  await a.write('sys/namespaces/team');
  await a.vault.core.store.transact(async (tx) => {
    for (const path of ['ssh/', 'team/identity/']) {
      const { mount } = (await findMountInCluster(tx, path)) ?? assert.fail(path);
      tx.put(`${mountPrefix(mount)}ticket/secret-name`, EMPTY);
    }
  });
  assert.deepEqual([...reported], ['ticket/secret-name', 'shared/identity/ticket/secret-name']);
  const past = await world.snapshot(a);
  await world.remove(a, 'sys/mounts/ssh', 'sys/namespaces/team');
  for (const path of ['ssh/', 'team/'])
    await assert.rejects(
      past.send({ path, dry_run: true }),
      /400 .*ticket\/" that this version does not know/,
    );
});
