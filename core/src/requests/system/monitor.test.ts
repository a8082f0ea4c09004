import assert from 'node:assert/strict';
import { test } from 'node:test';
import { openNode } from './testing/system-node.ts';

async function node() {
  const { node: made, rootToken: token } = await openNode();
  const follow = async (query = {}) => {
    const { feed, status } = await made.ask('read', 'sys/monitor', { token, query });
    assert.ok(feed !== undefined && status === 200);
    const lines: string[] = [];
    const state = { ended: false };
    const stop = feed(
      (line) => void lines.push(line),
      () => {
        state.ended = true;
      },
    );
    return { lines, state, stop };
  };
  return { ...made, token, follow };
}

test('the log is streamed at the requested level and format until the client disconnects', async () => {
  const { log, follow } = await node();
  const usual = await follow();
  const other = await follow({ log_level: 'Trace', log_format: 'JSON' });
  assert.equal(log('one'), 2);
  assert.deepEqual([usual.lines, other.lines], [['info standard one'], ['trace json one']]);
  usual.stop();
  assert.equal(log('two'), 1);
  assert.equal(usual.state.ended, false);
});

test('the line that reports the end of the role is the last', async () => {
  const { follow, log, become } = await node();
  const { lines, state } = await follow();
  log('this node is changing its role');
  assert.equal(state.ended, false);
  become('fenced');
  log('another cluster serves');
  assert.equal(state.ended, true);
  assert.equal(lines.at(-1), 'info standard another cluster serves');
});

test('an invalid level or format is refused, and so is a caller without a token', async () => {
  const { ask, token } = await node();
  for (const [query, error] of [
    [{ log_level: 'loud' }, 'unknown log level'],
    [{ log_format: 'xml' }, 'unknown log format'],
  ] as const) {
    const { status, body } = await ask('read', 'sys/monitor', { token, query });
    assert.deepEqual([status, body], [400, { errors: [error] }]);
  }
  assert.equal((await ask('read', 'sys/monitor')).status, 403);
});

test('the log ends when the token cannot be checked for half a minute', async () => {
  const { follow, log, env, barrier } = await node();
  const { lines, state } = await follow();
  await env.clock.advance(40_000);
  barrier.seal();
  await env.clock.advance(20_000);
  log('early');
  await env.clock.advance(20_000);
  assert.equal(log('late'), 0);
  assert.deepEqual([lines, state.ended], [['info standard early'], true]);
});
