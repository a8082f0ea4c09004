/** auth/token with real tokens, policies and handlers, without the request pipeline. */
import assert from 'node:assert/strict';
import type { OperationName } from '@holdfast/api';
import { tokenRoutes } from '../../backends/auth/token/routes.ts';
import type { TestEnv } from '../../base/testing/env.ts';
import type { Caller } from '../../model/logical/context.ts';
import type { AuthBlock, Json } from '../../model/logical/request.ts';
import { loadAcl } from '../../model/policy/load.ts';
import { createDefaultPolicies, putPolicy } from '../../model/policy/policies.ts';
import { createRootToken } from '../../model/tokens/create.ts';
import type { TokenDeps } from '../../model/tokens/deps.ts';
import { lookupToken } from '../../model/tokens/lookup.ts';
import type { TokenEntry } from '../../model/tokens/token.ts';
import { createRouter } from '../../requests/kernel/routing/path-router.ts';
import { handlerFixture, TEST_MOUNT } from '../../requests/kernel/testing/call.ts';

export const TOKEN_MOUNT = { ...TEST_MOUNT, path: 'token/', type: 'token', accessor: 'auth_token_1' };
export const HOUR_MS = 3_600_000;

const POLICIES: Readonly<Record<string, string>> = {
  maker: 'path "auth/token/*" { capabilities = ["create", "update", "read", "list"] }',
  chief: 'path "auth/token/*" { capabilities = ["create", "update", "read", "list", "sudo"] }',
  a: 'path "secret/a" { capabilities = ["read"] }',
  b: 'path "secret/b" { capabilities = ["read"] }',
};

const router = createRouter(tokenRoutes);

export async function tokenEndpoints() {
  const world = handlerFixture({ mount: TOKEN_MOUNT });
  const env = world.env as TestEnv;
  const deps: TokenDeps = { env, cipher: { seal: (plaintext) => plaintext, open: (sealed) => sealed } };
  const root = await world.store.transact(async (tx) => {
    await createDefaultPolicies(tx);
    for (const [name, text] of Object.entries(POLICIES)) await putPolicy(tx, name, text);
    return createRootToken(tx, deps);
  });

  const lookup = (text: string): Promise<TokenEntry | undefined> =>
    world.store.read((tx) => lookupToken(tx, deps, text));

  async function caller(text: string): Promise<Caller> {
    const token = (await lookup(text)) ?? assert.fail('no such token');
    const acl = await world.store.read((tx) => loadAcl(tx, world.core.memory, token.policies, undefined));
    return { token, tokenText: text, acl, policies: token.policies };
  }

  /** Calls auth/token/<path> with the token `as` (the root token when absent), or as a previously resolved caller. */
  async function call(
    path: string,
    body: Json = {},
    as: string | Caller = root,
    operation: OperationName = 'update',
    query: Readonly<Record<string, readonly string[]>> = {},
  ) {
    const { route, parameters } = router.find('token', path) ?? assert.fail(`no route for ${path}`);
    const response = await world.call(route, operation, {
      body,
      path: parameters,
      caller: typeof as === 'string' ? await caller(as) : as,
      requestPath: `auth/token/${path}`,
      query,
    });
    return { ...response, warnings: response.warnings ?? [] };
  }

  /** Creates a token and returns its `auth` block. */
  async function create(body: Json = {}, as = root, path = 'create'): Promise<AuthBlock> {
    return (await call(path, body, as)).auth ?? assert.fail('no auth block');
  }
  return { ...world, env, deps, root, lookup, caller, call, create };
}
