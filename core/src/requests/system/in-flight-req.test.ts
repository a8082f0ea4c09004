import assert from 'node:assert/strict';
import { test } from 'node:test';
import { route } from '../../model/logical/context.ts';
import { ANY_PATH } from '../kernel/testing/call.ts';
import { openNode } from './testing/system-node.ts';

test('requests are listed while in flight, with their client once it is known', async () => {
  const [answered, entered] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  const update = async () => {
    entered.resolve();
    await answered.promise;
    return {};
  };
  const { node, ask } = await openNode({}, [route(ANY_PATH, { update })]);
  await ask('update', 'sys/mounts/old', { body: { type: 'kv', options: { version: '1' } } });
  const listed = async () => {
    const { body, status } = await ask('read', 'sys/in-flight-req', { id: 'the list' });
    assert.equal(status, 200);
    return body;
  };
  const start_time = new Date(node.env.clock.now()).toISOString();
  const writing = ask('update', 'old/a', { id: 'the write', remoteAddress: '2001:db8::1' });
  await entered.promise;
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
  answered.resolve();
  await writing;
  assert.deepEqual(Object.keys(await listed()), ['the list']);
});
