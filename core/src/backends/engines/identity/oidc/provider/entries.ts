/**
 * Providers, clients, scopes and assignments, below `shared/identity/oidc/`:
 *
 *   provider/<name>, client/<name>, scope/<name>, assignment/<name>
 *   client-id/<id>   the name of the client
 *
 * The provider `default` and the assignment `allow_all` exist without an entry, so a cluster that does not use them stores
 * nothing. A reference to a scope or an assignment that is gone, as after a put-back, grants nothing.
 */

import {
  identityOidcAssignment,
  identityOidcClient,
  identityOidcProvider,
  identityOidcScope,
} from '@holdfast/api/endpoints/identity-oidc-provider';
import type { Env } from '../../../../../base/env.ts';
import { isIdentifier } from '../../../../../base/identifier.ts';
import { PATH_BYTES_MAX } from '../../../../../base/limits.ts';
import { paceOf } from '../../../../../base/pace.ts';
import { badRequest } from '../../../../../base/refusal.ts';
import { type Entry, rowsOf, SAME } from '../../../../../model/logical/field-table.ts';
import { getJson, putJson } from '../../../../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../../../../storage/barrier/store.ts';
import { plainTemplate } from '../claims.ts';
import { checkedIssuer } from '../config.ts';
import { moveKeyUser } from '../named-key.ts';

const field = rowsOf({
  ...identityOidcProvider.fields,
  ...identityOidcClient.fields,
  ...identityOidcScope.fields,
  ...identityOidcAssignment.fields,
});

export const PROVIDER_FIELDS = {
  /** Scheme, host and port; '' for the address of the cluster. */
  issuer: field('issuer', { vault: SAME, parse: checkedIssuer }),
  allowedClientIds: field('allowed_client_ids', { vault: SAME, parse: asSet }),
  scopes: field('scopes_supported', { vault: SAME, parse: asSet }),
};

export const CLIENT_FIELDS = {
  /** Name of the key that signs. */
  key: field('key', { vault: SAME }),
  redirectUris: field('redirect_uris', { vault: SAME, parse: asSet }),
  assignments: field('assignments', { vault: SAME, parse: asSet }),
  idTokenTtlMs: field('id_token_ttl', { vault: SAME }),
  accessTokenTtlMs: field('access_token_ttl', { vault: SAME }),
};

export const SCOPE_FIELDS = {
  template: field('template', { vault: SAME, parse: plainTemplate }),
  description: field('description', { vault: SAME }),
};

export const ASSIGNMENT_FIELDS = {
  entityIds: field('entity_ids', { vault: SAME, parse: asIds }),
  groupIds: field('group_ids', { vault: SAME, parse: asIds }),
};

export type Provider = Entry<typeof PROVIDER_FIELDS>;
/** A public client has no `secret`. */
export type Client = Entry<typeof CLIENT_FIELDS> & { readonly id: string; readonly secret?: string };
export type Scope = Entry<typeof SCOPE_FIELDS>;
export type Assignment = Entry<typeof ASSIGNMENT_FIELDS>;

export type Table<T> = {
  readonly prefix: string;
  /** Returns the entry, or undefined, also for an invalid name. */
  get(tx: ReadTx, name: string): Promise<T | undefined>;
  /** Sorted. */
  names(tx: ReadTx): Promise<readonly string[]>;
  all(tx: ReadTx, env: Env): Promise<readonly (readonly [name: string, entry: T])[]>;
};

const ROOT = 'shared/identity/oidc/';
export const CLIENT_IDS = `${ROOT}client-id/`;

export const DEFAULT_PROVIDER = 'default';
export const ALLOW_ALL = 'allow_all';
export const OPENID_SCOPE = 'openid';

export const providers: Table<Provider> = table<Provider>('provider', [
  [DEFAULT_PROVIDER, { issuer: '', allowedClientIds: ['*'], scopes: [] }],
]);
export const clients: Table<Client> = table('client');
export const scopes: Table<Scope> = table('scope');
export const assignments: Table<Assignment> = table<Assignment>('assignment', [
  [ALLOW_ALL, { entityIds: ['*'], groupIds: ['*'] }],
]);

export function isName(text: string): boolean {
  return text.length <= PATH_BYTES_MAX && isIdentifier(text);
}

export async function clientById(tx: ReadTx, id: string): Promise<Client | undefined> {
  const name = isName(id) ? await getJson<string>(tx, CLIENT_IDS + id) : undefined;
  return name === undefined ? undefined : clients.get(tx, name);
}

/** Stores a client with its indexes, or deletes it. Refusal 400 when another client has its ID. */
export async function replaceClient(tx: Tx, name: string, client: Client | undefined): Promise<void> {
  const before = await clients.get(tx, name);
  if (before?.id !== client?.id) {
    const owner = client && (await getJson<string>(tx, CLIENT_IDS + client.id));
    if (owner !== undefined) throw badRequest(`the client "${owner}" already has this client ID`);
    if (before !== undefined) tx.delete(CLIENT_IDS + before.id);
    if (client !== undefined) putJson(tx, CLIENT_IDS + client.id, name);
  }
  moveKeyUser(tx, 'client', name, before?.key, client?.key);
  if (client !== undefined) putJson(tx, clients.prefix + name, client);
  else if (before !== undefined) tx.delete(clients.prefix + name);
}

/** Sorted, without repetitions and empty items, as Vault stores these lists. */
export function asSet(items: readonly string[]): readonly string[] {
  return [...new Set(items)].filter((item) => item !== '').sort();
}

/** Refusal 400 for a name that `from` lacks. */
export async function checkReferences(
  { tx, env }: { readonly tx: ReadTx; readonly env: Env },
  kind: string,
  from: Table<unknown>,
  names: readonly string[],
): Promise<void> {
  await readEach(env, names, async (name) => {
    if ((await from.get(tx, name)) === undefined) throw badRequest(`${kind} "${name}" does not exist`);
  });
}

/** Calls `read` for each name, yielding to other requests in between. */
export async function readEach<T>(
  env: Env,
  names: readonly string[],
  read: (name: string) => Promise<T>,
): Promise<readonly T[]> {
  const pace = paceOf(env);
  const found: T[] = [];
  for (const name of names) {
    found.push(await read(name));
    await pace();
  }
  return found;
}

function asIds(given: readonly string[]): readonly string[] {
  return asSet(given.map((id) => id.toLowerCase()));
}

function table<T>(folder: string, builtIn: readonly (readonly [string, T])[] = []): Table<T> {
  const prefix = `${ROOT}${folder}/`;
  const defaults = new Map(builtIn);
  const get: Table<T>['get'] = async (tx, name) =>
    isName(name) ? ((await getJson<T>(tx, prefix + name)) ?? defaults.get(name)) : undefined;
  const names: Table<T>['names'] = async (tx) => asSet([...defaults.keys(), ...(await tx.list(prefix))]);
  return {
    prefix,
    get,
    names,
    async all(tx, env) {
      const rows = await readEach(env, await names(tx), async (name) => {
        const entry = await get(tx, name);
        return entry === undefined ? [] : [[name, entry] as const];
      });
      return rows.flat();
    },
  };
}
