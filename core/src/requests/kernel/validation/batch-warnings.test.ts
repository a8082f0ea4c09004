import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Endpoint } from '@holdfast/api';
import { transitEncrypt, transitSign } from '@holdfast/api/endpoints/transit';
import type { Json } from '../../../model/logical/request.ts';
import { validateFields } from './fields.ts';

const warnings = (endpoint: Endpoint, body: Json) =>
  validateFields(endpoint, 'update', { name: 'k' }, body, {}).warnings.join();

test('a field in the wrong place of a batch request is named', () => {
  const batch_input = [{ plaintext: 'YQ==' }];
  assert.match(
    warnings(transitEncrypt, { batch_input, context: 'YQ==' }),
    /only in each item of batch_input: \[context\]/,
  );
  assert.match(warnings(transitEncrypt, { batch_input, associated_data: 'YQ==' }), /only in each item of/);
  assert.equal(warnings(transitEncrypt, { batch_input, key_version: 1 }), '');
  assert.throws(() => warnings(transitSign, { batch_input: [...Array(2000).fill({}), { key_version: 1 }] }), {
    status: 400,
    message: /"key_version" counts only beside/,
  });
  assert.equal(warnings(transitEncrypt, { batch_input, plaintext: '', key_version: 0 }), '');
  assert.equal(warnings(transitSign, { batch_input: [{ input: 'YQ==' }], key_version: 1 }), '');
});
