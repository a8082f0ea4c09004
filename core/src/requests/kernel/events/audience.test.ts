import assert from 'node:assert/strict';
import { test } from 'node:test';
import { UNPACED } from '../../../base/pace.ts';
import { testRequest } from '../../../model/logical/testing/request.ts';
import { eventPolicy } from '../../../testing/events.ts';
import { Sites } from '../../../testing/sites.ts';
import { Audience } from './audience.ts';

test('an event is checked only for its candidates, and a backlog ends only those who cause it', async () => {
  const site = await new Sites().add('a');
  const audience = new Audience(site.vault.core);
  const checked: string[] = [];
  const ended: string[] = [];
  const join = async (name: string, tenant: string, path: string) => {
    await site.write(`sys/policy/${name}`, { policy: eventPolicy([path]) });
    const token = (await site.write('auth/token/create', { policies: [name] })).text('auth.client_token');
    const request = testRequest({ operation: 'read', path: 'sys/events/subscribe/*', token });
    const question = { ...request, wrapTtlMs: undefined };
    const filter = { matches: () => checked.push(name) > 0, dataPaths: undefined };
    const sink = { take() {}, end: () => ended.push(name) };
    audience.add({ request, question, type: '*', namespaces: [], filter, owner: [tenant], sink }, 0);
    await audience.refresh(UNPACED);
  };
  const backlogOf = async (...paths: string[]) => {
    const event = { id: '', source: '', time: 0, type: 'kv-v1/write', namespace: '' };
    for (const path of paths) await audience.deliver({ ...event, metadata: { path } }, undefined, 1, UNPACED);
    audience.shed();
  };
  await join('narrow', 'red', 'kv/a');
  await join('neighbor', 'blue', 'kv/*');
  await backlogOf('kv/b', 'other/a');
  assert.deepEqual([checked, ended.length], [['neighbor'], 0]);
  for (let n = 0; n < 8; n++) await join('wide', 'red', 'kv/*');
  await backlogOf('kv/a', 'kv/b', 'kv/c');
  assert.deepEqual(ended, Array(8).fill('wide'));
});
