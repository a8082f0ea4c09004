import assert from 'node:assert/strict';
import { test } from 'node:test';
import { storableSecrets } from './ceremony.ts';

test('a reload keeps a running ceremony, and never enough to decode its token', () => {
  const running = { otp: 'pad', 'otp-nonce': 'n' };
  assert.deepEqual(storableSecrets({ ...running, 'seen-nonce': 'n' }), running);
  assert.deepEqual(
    storableSecrets({ 'encoded-token': 'abc' }),
    { 'encoded-token': 'abc' },
    'of the last key holder',
  );
  assert.deepEqual(storableSecrets({ otp: 'pad' }), {});
  assert.deepEqual(storableSecrets({ ...running, 'encoded-token': 'abc' }), {});
  assert.deepEqual(storableSecrets({ ...running, 'operation-token': 'hvs.op' }), {});
});
