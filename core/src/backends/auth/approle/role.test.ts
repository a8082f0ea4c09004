/** The key with which a role hashes its secret IDs. */

import assert from 'node:assert/strict';
import { createHmac } from 'node:crypto';
import { test } from 'node:test';
import { isUuid } from '../../../base/ids.ts';
import { getJson, putJson } from '../../../storage/barrier/json-entry.ts';
import { approleWorld } from '../../../testing/backends/approle.ts';
import type { Role } from './role.ts';

async function storedRole() {
  const world = await approleWorld();
  await world.write('role/app');
  const key = (await world.rows()).find((one) => one.endsWith('/role/app')) ?? assert.fail('no role');
  const role = (await world.barrier.read((tx) => getJson<Role>(tx, key))) ?? assert.fail('no role');
  /** Whether a new secret ID logs in, and is stored under its HMAC with `hmacKey`. */
  const hashesWith = async (hmacKey: string | Buffer) => {
    const { login } = await world.credentials('app');
    const hash = createHmac('sha256', hmacKey).update(login.secret_id).digest('hex');
    const isStored = (await world.rows()).some((one) => one.endsWith(`/id/${hash}`));
    return isStored && (await world.login(login)).status === 200;
  };
  return { barrier: world.barrier, key, role, hashesWith };
}

test("a new role's key is a UUID as in Vault, stored in base64 as every release reads it", async () => {
  const { role, hashesWith } = await storedRole();
  const text = Buffer.from(role.key, 'base64').toString();
  assert.ok(isUuid(text) && text !== role.uuid && text !== role.roleId);
  assert.ok(await hashesWith(text));
});

test('a role of 0.4.0 keeps its 32 random bytes when it is updated', async () => {
  const { barrier, key, role, hashesWith } = await storedRole();
  const bytes = Buffer.alloc(32, 0xfe);
  await barrier.transact(async (tx) => putJson(tx, key, { ...role, key: bytes.toString('base64') }));
  assert.ok(await hashesWith(bytes));
});
