import assert from 'node:assert/strict';
import { test } from 'node:test';
import { UNPACED } from '../../../base/pace.ts';
import { parseEventFilter } from '../../../model/events/filter.ts';
import { testRequest } from '../../../model/logical/testing/request.ts';
import { eventPolicy } from '../../../testing/events.ts';
import { Sites } from '../../../testing/sites.ts';
import { tokenWith } from '../../../testing/tokens.ts';
import { Audience } from './audience.ts';
import type { Interest } from './rights.ts';

const EVENT = { id: '', source: '', time: 0, type: 'kv-v1/write', namespace: '' };

async function setUp() {
  const site = await new Sites().add('a');
  const audience = new Audience(site.vault.core);
  const checked: string[] = [];
  const ended: string[] = [];
  const join = async (
    name: string,
    tenant: string,
    path: string,
    interest: Partial<Interest> = {},
    more = '',
  ) => {
    const policy = `${eventPolicy([path])}path "kv/hidden" { capabilities = ["deny"] }${more}`;
    const token = await tokenWith(site, name, policy);
    const request = testRequest({ operation: 'read', path: 'sys/events/subscribe/*', token });
    const question = { ...request, wrapTtlMs: undefined };
    const filter = { matches: () => checked.push(name) > 0, dataPaths: undefined };
    const sink = { take() {}, end: () => ended.push(name) };
    audience.add(
      { request, question, type: '*', namespaces: [], filter, owner: [tenant], sink, ...interest },
      0,
    );
    await audience.refresh(UNPACED);
  };
  const backlogOf = async (...paths: string[]) => {
    for (const path of paths) await audience.deliver({ ...EVENT, metadata: { path } }, undefined, 1, UNPACED);
    audience.shed();
  };
  return { audience, checked, ended, join, backlogOf, clock: site.vault.core.env.clock };
}

test('an event is checked only for its candidates, and a backlog ends only those who cause it', async () => {
  const { checked, ended, join, backlogOf } = await setUp();
  await join('narrow', 'red', 'kv/a');
  await join('neighbor', 'blue', 'kv/*');
  await backlogOf('kv/b', 'other/a');
  assert.deepEqual([checked, ended.length], [['neighbor'], 0]);
  for (let n = 0; n < 8; n++) await join('wide', 'red', 'kv/*');
  await backlogOf('kv/a', 'kv/b', 'kv/c');
  assert.deepEqual(ended, Array(8).fill('wide'));
});

test('a filter never runs on a path that its token may not see', async () => {
  const { checked, join, backlogOf } = await setUp();
  await join('app', 'red', 'kv/*');
  await backlogOf('kv/hidden', 'kv/a');
  assert.deepEqual(checked, ['app']);
});

test('a backlog ends a single subscription with a slow filter, and spares a tenant with many', async (t) => {
  const { ended, join, backlogOf, clock } = await setUp();
  let now = clock.monotonic();
  const matches = () => {
    now += 50;
    return false;
  };
  await join('slow', 'red', 'kv/*', { filter: { matches, dataPaths: undefined } });
  for (let n = 0; n < 8; n++) await join('neighbor', 'blue', 'kv/*');
  t.mock.method(clock, 'monotonic', () => now);
  await backlogOf('kv/a');
  assert.deepEqual(ended, ['slow']);
});

test('namespace patterns that do not match still yield to other work', async (t) => {
  const { audience, checked, join } = await setUp();
  for (const name of ['one', 'two']) await join(name, 'red', 't/*', { namespaces: ['other'] });
  const pace = t.mock.fn(UNPACED);
  const event = { ...EVENT, namespace: 't/', metadata: { path: 'kv/a' } };
  await audience.deliver(event, { id: 'abcde', path: 't/' }, 1, pace);
  assert.deepEqual([pace.mock.callCount(), checked], [2, []]);
});

test('a subscription that ends during an event is not checked for it', async () => {
  const { audience, checked, join } = await setUp();
  await join('app', 'red', 'kv/*');
  const pace = async () => audience.endAll({ kind: 'resync', reason: '' });
  await audience.deliver({ ...EVENT, metadata: { path: 'kv/a' } }, undefined, 1, pace);
  assert.deepEqual(checked, []);
});

test('a filter that is too costly for a long path ends only its own subscription', async () => {
  const { audience, checked, ended, join } = await setUp();
  const filter = await parseEventFilter(Array(100).fill('x in data_path').join(' or '), undefined);
  await join('large', 'red', 'kv/*', { filter });
  await join('neighbor', 'blue', 'kv/*');
  for (const path of ['kv/a', `kv/${'a'.repeat(4000)}`])
    await audience.deliver({ ...EVENT, metadata: { path, data_path: path } }, undefined, 1, UNPACED);
  assert.deepEqual([checked, ended], [['neighbor', 'neighbor'], ['large']]);
});

test('a policy that is too costly for an event ends its own subscription, and no other', async () => {
  const { audience, checked, ended, join } = await setUp();
  const types = JSON.stringify([`*ab${'a'.repeat(50_000)}*`]);
  const costly = `path "kv/a" { capabilities = ["subscribe"]\nsubscribe_event_types = ${types} }`;
  await join('costly', 'red', 'kv/*', {}, costly);
  await join('neighbor', 'blue', 'kv/*');
  await audience.deliver(
    { ...EVENT, type: 'a'.repeat(100_000), metadata: { path: 'kv/a' } },
    undefined,
    1,
    UNPACED,
  );
  assert.deepEqual([checked, ended], [['neighbor'], ['costly']]);
});
