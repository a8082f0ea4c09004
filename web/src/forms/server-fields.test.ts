import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ServerError } from '../api/server-error.ts';
import { serverFieldErrors } from './server-fields.ts';

const fields = ['token', 'token_policies', 'id', 'primary_api_addr'].map((name) => ({
  name,
  field: { type: 'string', description: '' } as const,
}));
const at = (status: number, ...lines: string[]) => serverFieldErrors(new ServerError(status, lines), fields);

test("a refusal that names a field is shown at that field, with the server's text", () => {
  assert.deepEqual(at(400, 'primary_api_addr is no URL'), { primary_api_addr: 'primary_api_addr is no URL' });
  assert.deepEqual(at(400, 'field "id" is missing'), { id: 'field "id" is missing' });
  assert.deepEqual(at(400, "bad 'token_policies'", 'second'), { token_policies: "bad 'token_policies'" });
});

test('common words in a sentence name no field, nor do parts of other words', () => {
  assert.deepEqual(at(400, 'the token has an id that is wrong'), {});
  assert.deepEqual(at(400, 'my_primary_api_addr_x is wrong'), {});
});

test('refusals that are not about what was typed belong to no field', () => {
  assert.deepEqual(at(403, '"token" is not allowed'), {});
  assert.deepEqual(serverFieldErrors(new Error('"token"'), fields), {});
});
