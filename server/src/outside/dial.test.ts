import assert from 'node:assert/strict';
import dns from 'node:dns';
import { test } from 'node:test';
import { systemAddresses } from './dial.ts';

const [NEAR, FAR] = ['127.0.0.1', '127.0.0.2'];

test('a name keeps its last addresses while its lookup is slow, unless it has ceased to exist', async (t) => {
  t.mock.timers.enable({ apis: ['setTimeout'] });
  let answer = (..._outcome: unknown[]): void => undefined;
  t.mock.method(dns, 'lookup', (_host: string, _options: unknown, done: typeof answer) => {
    answer = done;
  });
  const lookUp = async (ms: number, address?: string) => {
    const found = systemAddresses('moving.test').then(String, ({ code }) => code);
    t.mock.timers.tick(ms);
    answer(address ? null : Object.assign(new Error(), { code: 'ENOTFOUND' }), [{ address }]);
    await new Promise(setImmediate);
    return found;
  };
  assert.deepEqual(
    [await lookUp(5000, NEAR), await lookUp(5000, FAR), await lookUp(5000, FAR)],
    [NEAR, NEAR, FAR],
  );
  assert.deepEqual(
    [await lookUp(0, NEAR), await lookUp(0), await lookUp(5000, FAR)],
    [NEAR, 'ENOTFOUND', FAR],
  );
});
