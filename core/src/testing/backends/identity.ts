/** An identity store with two auth methods, for the tests of its endpoints. */
import assert from 'node:assert/strict';
import { entityRoute } from '../../backends/engines/identity/entity.ts';
import { isRefusal } from '../../base/testing/refusal.ts';
import type { Route } from '../../model/logical/context.ts';
import { storeMount } from '../../model/mounts/table.ts';
import { handlerFixture, TEST_MOUNT } from '../../requests/kernel/testing/call.ts';

export const refused = (message: RegExp) => isRefusal(400, message);

export async function identityWorld() {
  const { store, call, env } = handlerFixture();
  await store.transact(async (tx) => {
    await storeMount(tx, { ...TEST_MOUNT, path: 'userpass/', type: 'userpass', accessor: 'up_1' });
    await storeMount(tx, { ...TEST_MOUNT, path: 'other/', type: 'userpass', accessor: 'up_2', uuid: 'u2' });
  });
  const write = async (route: Route, body: Record<string, unknown>, path: Record<string, string> = {}) =>
    (await call(route, 'update', { body, path })).data;
  const read = async (route: Route, path: Record<string, string>) =>
    (await call(route, 'read', { path })).data;
  const keys = async (route: Route) => (await call(route, 'list')).data?.['keys'];
  const entity = async (name: string, body: object = {}) =>
    String((await write(entityRoute, { name, ...body }))?.['id']);
  /** Creates an item and returns its id. */
  const made = async (route: Route, body: Record<string, unknown>) => {
    const id = (await write(route, body))?.['id'];
    assert.ok(typeof id === 'string', `nothing was made of ${JSON.stringify(body)}`);
    return id;
  };
  return { store, env, call, write, read, keys, entity, made };
}
