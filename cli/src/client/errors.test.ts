import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ApiError } from './errors.ts';

test('a refused batch names its failed items, and shows nothing of the others', () => {
  const body = {
    data: { batch_results: [{ plaintext: 'c2VjcmV0' }, { error: 'invalid ciphertext: no prefix' }] },
  };
  const { message } = new ApiError('PUT', '/v1/transit/decrypt/k', 400, JSON.stringify(body));
  assert.equal(message.split('Errors:\n\n')[1], '* batch_input[1]: invalid ciphertext: no prefix');
});
