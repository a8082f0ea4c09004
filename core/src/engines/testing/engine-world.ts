/** A store in memory with an engine at the path of its type, asked as a client asks. */
import assert from 'node:assert/strict';
import { mountedWorld, type Outcome } from '../../kernel/testing/mounted.ts';
import type { Json } from '../../logical/request.ts';
import { addMount } from '../../mounts/lifecycle.ts';

export async function engineWorld(type: string) {
  const world = await mountedWorld();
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
