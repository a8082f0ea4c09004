/** A whole node with AppRole at `auth/approle`, for tests that log machines in. */
import assert from 'node:assert/strict';
import { flatClientOf, type RequestOptions, systemNode } from '../../requests/system/testing/system-node.ts';
import type { Answer as LoginAnswer } from './jwt.ts';

export type Answer = LoginAnswer & { readonly wrap_info: Readonly<Record<string, unknown>> };

export type Credentials = { readonly role_id: string; readonly secret_id: string };

export async function approleWorld() {
  const node = await systemNode();
  const { rootToken } = await node.open();

  const ask = flatClientOf<Answer>(node, rootToken);
  const at = (path: string) => `auth/approle/${path}`;
  const write = (path: string, body: RequestOptions['body'] = {}, asked: RequestOptions = {}) =>
    ask('update', at(path), { body, ...asked });
  const read = (path: string) => ask('read', at(path));

  /** Creates the role `name` if it does not exist, and a secret id for it. */
  async function credentials(
    name: string,
    role: RequestOptions['body'] = {},
    made: RequestOptions['body'] = {},
  ) {
    const { status } = await write(`role/${name}`, role);
    assert.ok(status === 204 || status === 200, `role ${name}`);
    const { role_id: roleId } = (await read(`role/${name}/role-id`)).data;
    const { data } = await write(`role/${name}/secret-id`, made);
    return {
      login: { role_id: String(roleId), secret_id: String(data['secret_id']) } satisfies Credentials,
      accessor: String(data['secret_id_accessor']),
    };
  }

  const login = (body: Partial<Credentials>, remoteAddress = '192.0.2.1') =>
    node
      .ask('update', at('login'), { body, remoteAddress })
      .then(({ status, body: answered }) => ({ ...(answered as object), status }) as Answer);

  /** Keys of everything that the mount has stored. */
  async function rows(): Promise<readonly string[]> {
    return node.barrier.read(async (tx) => [
      ...(await tx.scan('shared/auth/', 10_000)),
      ...(await tx.scan('local/auth/', 10_000)),
    ]);
  }

  assert.equal((await ask('update', 'sys/auth/approle', { body: { type: 'approle' } })).status, 204);
  return { ...node, rootToken, ask, write, read, credentials, login, rows };
}
