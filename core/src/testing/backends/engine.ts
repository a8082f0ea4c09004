/** An in-memory store with an engine mounted at the name of its type, called as a client would. */

import assert from 'node:assert/strict';
import type { Json } from '../../model/logical/request.ts';
import { addMount } from '../../model/mounts/lifecycle.ts';
import { mountedFixture, type Outcome } from '../../requests/kernel/testing/mounted.ts';
import { declaredKeysOnly } from '../../requests/system/testing/declared-keys.ts';

export async function engineWorld(type: string) {
  const world = await mountedFixture([], declaredKeysOnly());
  await world.store.transact((tx) => addMount(tx, world.deps, { table: 'mounts', path: type, type }));
  return {
    ...world,
    write: async (path: string, body: Json = {}) =>
      dataOf(path, await world.ask('update', `${type}/${path}`, { body })),
    read: async (path: string, query: Readonly<Record<string, string>> = {}) =>
      dataOf(path, await world.ask('read', `${type}/${path}`, { query })),
    /** The error of a write that is refused with 400. */
    async refusal(path: string, body: Json = {}): Promise<string> {
      const { status, errors = [] } = await world.ask('update', `${type}/${path}`, { body });
      assert.equal(status, 400);
      return errors.join();
    },
  };
}

function dataOf(path: string, { status, data, errors }: Outcome): Json {
  assert.ok(status < 300, `${path}: ${status} ${errors?.join()}`);
  return (data ?? {}) as Json;
}
