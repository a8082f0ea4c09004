/** An identity store with two auth methods, for the tests of its endpoints. */

import assert from 'node:assert/strict';
import type { OperationName } from '@holdfast/api';
import { identityRoutes } from '../../backends/engines/identity/routes.ts';
import { isRefusal } from '../../base/testing/refusal.ts';
import { storeMount } from '../../model/mounts/table.ts';
import { handlerFixture, TEST_MOUNT } from '../../requests/kernel/testing/call.ts';

export const refused = (message: RegExp) => isRefusal(400, message);

export async function identityWorld() {
  const { store, env, ...fixture } = handlerFixture();
  /** An endpoint is named by its declared path, such as `entity/id/{id}`. */
  const call = (at: string, operation: OperationName, options?: Parameters<typeof fixture.call>[2]) => {
    const route =
      identityRoutes.find(({ endpoint }) => endpoint.path === at) ?? assert.fail(`no endpoint ${at}`);
    return fixture.call(route, operation, options);
  };
  await store.transact(async (tx) => {
    await storeMount(tx, { ...TEST_MOUNT, path: 'userpass/', type: 'userpass', accessor: 'up_1' });
    await storeMount(tx, { ...TEST_MOUNT, path: 'other/', type: 'userpass', accessor: 'up_2', uuid: 'u2' });
  });
  const write = async (at: string, body: Record<string, unknown>, path: Record<string, string> = {}) =>
    (await call(at, 'update', { body, path })).data;
  const read = async (at: string, path: Record<string, string>) => (await call(at, 'read', { path })).data;
  const keys = async (at: string) => (await call(at, 'list')).data?.['keys'];
  const entity = async (name: string, body: object = {}) =>
    String((await write('entity', { name, ...body }))?.['id']);
  /** Creates an item and returns its id. */
  const made = async (at: string, body: Record<string, unknown>) => {
    const id = (await write(at, body))?.['id'];
    assert.ok(typeof id === 'string', `nothing was made of ${JSON.stringify(body)}`);
    return id;
  };
  return { store, env, call, write, read, keys, entity, made };
}
