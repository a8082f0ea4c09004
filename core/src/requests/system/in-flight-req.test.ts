import assert from 'node:assert/strict';
import { test } from 'node:test';
import { declare } from '@holdfast/api';
import { route } from '../../model/logical/context.ts';
import { systemNode } from './testing/system-node.ts';

const slow = declare({
  backend: 'kv-v1',
  path: '{path...}',
  synopsis: '',
  description: '',
  fields: { path: { type: 'string', in: 'path', description: '' } },
  operations: { update: { summary: '', access: 'token' } },
});

test('requests are listed while in flight, with their client once it is known', async () => {
  let answer = (): void => undefined;
  const answered = new Promise<void>((resolve) => {
    answer = resolve;
  });
  let entered = (): void => undefined;
  const inside = new Promise<void>((resolve) => {
    entered = resolve;
  });
  const update = async () => {
    entered();
    await answered;
    return {};
  };
  const { ask, open, env } = await systemNode({}, [route(slow, { update })]);
  const { rootToken: token } = await open();
  await ask('update', 'sys/mounts/old', { token, body: { type: 'kv', options: { version: '1' } } });
  const listed = async () => {
    const { body, status } = await ask('read', 'sys/in-flight-req', { token, id: 'the list' });
    assert.equal(status, 200);
    return body as Record<string, unknown>;
  };
  const start_time = new Date(env.clock.now()).toISOString();
  const writing = ask('update', 'old/a', { token, id: 'the write', remoteAddress: '2001:db8::1' });
  await inside;
  assert.deepEqual(await listed(), {
    'the write': {
      start_time,
      client_remote_address: '[2001:db8::1]:50000',
      request_path: '/v1/old/a',
      request_method: 'PUT',
      client_id: '0DHqvq2D77kL2/JTPSZkTMJbkFVmUu0TzMi0jiXcFy8=',
    },
    'the list': {
      start_time,
      client_remote_address: '192.0.2.1:50000',
      request_path: '/v1/sys/in-flight-req',
      request_method: 'GET',
      client_id: '0DHqvq2D77kL2/JTPSZkTMJbkFVmUu0TzMi0jiXcFy8=',
    },
  });
  answer();
  await writing;
  assert.deepEqual(Object.keys(await listed()), ['the list']);
});
