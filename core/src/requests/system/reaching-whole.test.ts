/** Requests whose handlers call external services, through the real pipeline. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { badRequest } from '../../base/refusal.ts';
import { type Route, route } from '../../model/logical/context.ts';
import { withExternalCall } from '../../model/logical/external-call.ts';
import { getJson, putJson } from '../../storage/barrier/json-entry.ts';
import { EXTERNAL_CALL_MS_MAX } from '../kernel/bulkheads/external-runner.ts';
import { ANY_PATH } from '../kernel/testing/call.ts';
import { openNode } from './testing/system-node.ts';

async function mounting(engine: Route) {
  const opened = await openNode({}, [engine]);
  await opened.ask('update', 'sys/mounts/engine', { body: { type: 'kv' } });
  return opened;
}

/** An engine that counts its external effects, and adds each to one entry that all requests change. */
async function world() {
  const state = { effects: 0, runs: 0, hold: false, release: () => {} };
  const engine = route(ANY_PATH, {
    update: withExternalCall({
      async prepare({ fields, view }) {
        if (fields.path === 'wrong') throw badRequest('a wrong question');
        return { before: await getJson<number>(view, 'v1/sum') };
      },
      async call() {
        state.effects += 1;
        if (state.hold) await new Promise<void>((resolve) => (state.release = resolve));
        return { worth: 10 };
      },
      async handle({ view }, { worth }) {
        state.runs += 1;
        const sum = ((await getJson<number>(view, 'v1/sum')) ?? 0) + worth;
        putJson(view, 'v1/sum', sum);
        return { data: { sum } };
      },
    }),
  });
  const { node, rootToken } = await mounting(engine);
  const write = (path = 'a', token = rootToken) => node.ask('update', `engine/${path}`, { token });
  return { node, state, write, rootToken };
}

const turns = async (count: number) => {
  for (let n = 0; n < count; n++) await new Promise((resolve) => setImmediate(resolve));
};

test('each of many concurrent requests has one external effect, however often its transaction runs', async () => {
  const { state, write } = await world();
  const answers = await Promise.all(Array.from({ length: 8 }, () => write()));
  assert.deepEqual(new Set(answers.map(({ status }) => status)), new Set([200]));
  assert.equal(state.effects, 8);
  assert.ok(state.runs > 8, 'no transaction ran again, so nothing was tried');
  const last = (await write()).body;
  assert.equal(last.data.sum, 90);
});

test('a handler with tryLocal makes its external call only when it has to, and leaves no trace of its attempt', async () => {
  const reached: string[] = [];
  const engine = route(ANY_PATH, {
    update: withExternalCall({
      prepare: async ({ fields }) => fields.path,
      async call(path) {
        reached.push(path);
        return path;
      },
      handle: async (_, path) => ({ data: { path } }),
      async tryLocal({ fields, view }) {
        const tries = (await getJson<number>(view, 'v1/tries')) ?? 0;
        putJson(view, 'v1/tries', tries + 1);
        return fields.path === 'long' ? undefined : { data: { tries } };
      },
    }),
  });
  const { node, rootToken } = await mounting(engine);
  const made = { policies: ['root'], num_uses: 3 };
  const { body } = await node.ask('update', 'auth/token/create', { token: rootToken, body: made });
  const { client_token: token } = body.auth;
  const answers = [];
  for (const path of ['short', 'long', 'short', 'short']) {
    const answer = await node.ask('update', `engine/${path}`, { token });
    answers.push(answer.status === 200 ? answer.body.data : answer.status);
  }
  assert.deepEqual(answers, [{ tries: 0 }, { path: 'long' }, { tries: 1 }, 403], 'each request is one use');
  assert.deepEqual(reached, ['long']);
});

test('no external call is made for a caller without rights or for invalid input', async () => {
  const { node, state, write } = await world();
  const stranger = await node.tokenWith('path "other/*" { capabilities = ["read"] }');
  assert.equal((await write('a', stranger)).status, 403);
  assert.equal((await write('wrong')).status, 400);
  assert.equal(state.effects, 0);
});

test('a server that never responds delays neither the seal nor other requests', async () => {
  const { node, state, write, rootToken } = await world();
  state.hold = true;
  const waiting = write();
  await turns(20);
  assert.equal(state.effects, 1);
  assert.equal((await node.ask('read', 'sys/mounts', { token: rootToken })).status, 200);
  assert.equal((await node.ask('update', 'sys/seal', { token: rootToken })).status, 204);
  state.release();
  const { status, body } = await waiting;
  assert.deepEqual([status, body], [503, { errors: ['Vault is sealed'] }]);
});

test('a request gives up after the deadline and changes nothing', async () => {
  const { node, state, write } = await world();
  state.hold = true;
  const waiting = write();
  await turns(20);
  await node.env.clock.advance(EXTERNAL_CALL_MS_MAX);
  const { status, body } = await waiting;
  const error =
    'the request took longer than 30 s: a server outside of this cluster is slow, or this one is busy';
  assert.deepEqual([status, body], [504, { errors: [error] }]);
  assert.equal(state.runs, 0);
});
