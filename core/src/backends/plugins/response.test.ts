import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runSync } from '../../base/pace.ts';
import type { Context } from '../../model/logical/context.ts';
import { compileAcl } from '../../model/policy/compile.ts';
import { readPolicy } from '../../model/policy/policy.ts';
import { responseOf } from './response.ts';

const POLICY = `
  path "p/*" { capabilities = ["scan"] }
  path "p/hr/*" { capabilities = ["deny"] }
  path "p/one" { capabilities = ["deny"] }`;

test("a plugin's scan is shown without what the caller's policies deny", () => {
  const { rules } = runSync(readPolicy(POLICY));
  const acl = compileAcl(rules, undefined);
  const request = { operation: 'list', path: 'p/', query: { scan: ['true'] } };
  // The conversion of a list uses only these parts.
  const context = {
    caller: { acl },
    request,
    mount: { config: { allowedResponseHeaders: [] } },
  } as unknown as Context;
  const keys = ['a/b', 'hr/x', 'hr/y/z', 'one'];
  const response = { data: { keys, key_info: Object.fromEntries(keys.map((key) => [key, {}])) } };
  const { data } = responseOf(context, { access: 'token', response, role: undefined });
  assert.deepEqual(data, { keys: ['a/b'], key_info: { 'a/b': {} } });
});
