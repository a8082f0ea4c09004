import assert from 'node:assert/strict';
import { test } from 'node:test';
import { destinationOf } from './destination.ts';

test('user, host and port are found in every form that ssh accepts', () => {
  for (const line of [
    'a@b@web -p 22',
    '-vp22 -l a@b web ls -p 1',
    '-i key -oPort=22 -o user=a@b web',
    'ssh://a@b@web:22',
    'a@b@alias -4 -o HostName=web -p 22 -- -l x',
  ]) {
    assert.deepEqual(destinationOf(line.split(' ')), { user: 'a@b', host: 'web', port: '22' }, line);
  }
  assert.throws(() => destinationOf(['-p', '22']), /No host/);
});
