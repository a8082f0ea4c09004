/** Namespaces with an administrator each, on a `Site`. */
import assert from 'node:assert/strict';
import type { OperationName } from '@holdfast/api';
import type { Json } from '../model/logical/request.ts';
import type { Answer, Site } from './sites.ts';

export const EVERYTHING =
  'path "*" { capabilities = ["create", "read", "update", "delete", "list", "patch", "sudo"] }';

/** A client with VAULT_NAMESPACE and a token. */
export class Team {
  readonly site: Site;
  readonly namespace: string;
  readonly token: string;

  constructor(site: Site, namespace: string, token: string = site.keys.root) {
    this.site = site;
    this.namespace = namespace;
    this.token = token;
  }

  /** Creates `namespace`, whose parent exists, with `kv/` (version 2). The token is an orphan with every right there. */
  static async create(site: Site, namespace: string): Promise<Team> {
    const at = namespace.lastIndexOf('/') + 1;
    await site.write(`${namespace.slice(0, at)}sys/namespaces/${namespace.slice(at)}`);
    const operator = new Team(site, namespace);
    await operator.write('sys/policies/acl/admin', { policy: EVERYTHING });
    await operator.write('sys/mounts/kv', { type: 'kv-v2' });
    const made = await operator.write('auth/token/create-orphan', { policies: ['admin'] });
    return operator.with(made.text('auth.client_token'));
  }

  with(token: string): Team {
    return new Team(this.site, this.namespace, token);
  }

  in(namespace: string): Team {
    return new Team(this.site, namespace, this.token);
  }

  on(site: Site): Team {
    return new Team(site, this.namespace, this.token);
  }

  send(operation: OperationName, path: string, body: Json = {}, wrapTtlMs?: number): Promise<Answer> {
    const headers = { 'x-vault-namespace': this.namespace };
    return this.site.send(operation, path, body, this.token, wrapTtlMs, headers);
  }

  read(path: string): Promise<Answer> {
    return this.send('read', path);
  }

  async keys(path: string): Promise<unknown> {
    return (await this.send('list', `${path}/`)).at('data.keys');
  }

  /** A write that must succeed. */
  async write(path: string, body: Json = {}): Promise<Answer> {
    const answer = await this.send('update', path, body);
    assert.ok(answer.status < 300, `${this.namespace}/${path}: ${answer.status} ${answer.text('errors')}`);
    return answer;
  }

  put(name: string, v: unknown): Promise<Answer> {
    return this.write(`kv/data/${name}`, { data: { v } });
  }

  async got(name: string): Promise<unknown> {
    return (await this.read(`kv/data/${name}`)).at('data.data.v');
  }
}

/** Every replicated entry of a site. */
export function entriesOf({ vault }: Site): Promise<ReadonlyMap<string, string>> {
  return vault.core.store.read(async (tx) => {
    const entries = new Map<string, string>();
    for (const key of [...(await tx.scan('local/', 100_000)), ...(await tx.scan('shared/', 100_000))]) {
      if (!key.endsWith('keyring')) entries.set(key, String.fromCharCode(...((await tx.get(key)) ?? [])));
    }
    return entries;
  });
}
