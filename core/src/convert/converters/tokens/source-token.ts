/**
 * Determines which tokens of a Vault or OpenBao snapshot (the source) are alive. A token's text is the secret string that a
 * client presents. A token is excluded if the operator has left it out of the conversion, or its mount or namespace is not
 * converted.
 *
 * A token's entry alone does not tell: its expiry is in its lease, and Vault revokes a tree entry by entry, so a snapshot can
 * catch any step. Every item reads the source itself, and depends on no other item.
 */
import { isObject } from '@holdfast/api/values';
import { type Bytes, concat, toHex, tryText, utf8 } from '../../../base/bytes.ts';
import { tryParseJson } from '../../../base/json.ts';
import { TOKEN_DEPTH_MAX } from '../../../base/limits.ts';
import { type Namespace, namespaceSuffixOf, withNamespaceSuffix } from '../../../base/namespace.ts';
import { innerToken } from '../../../model/tokens/imported/long-token.ts';
import { RESPONSE_WRAPPING_POLICY } from '../../../model/tokens/token.ts';
import type { Item, SourceMount } from '../../contract/converter.ts';
import { Unconvertible } from '../../source/storage.ts';
import { jsonOf, Stored } from '../../source/stored.ts';
import { LEASES } from './source-lease.ts';

export const SALT = 'sys/token/salt';
export const TOKENS = 'sys/token/id/';
export const ACCESSORS = 'sys/token/accessor/';
export const PARENTS = 'sys/token/parent/';

export type LiveToken = {
  readonly text: string;
  /** The text of its parent; '' for an orphan. */
  readonly parent: string;
  readonly numUses: number;
  readonly stored: Stored;
  /** Empty for a root token without one. */
  readonly lease: Stored;
  /** The auth mount that issued it; undefined for a wrapping token. */
  readonly mount: SourceMount | undefined;
};

/**
 * The state of one token, regardless of its ancestors. The children of a `dead` or `excluded` one end with it, and those of a
 * `gone` one are orphans.
 */
type State =
  { readonly kind: 'alive'; readonly token: LiveToken } | { readonly kind: 'dead' | 'excluded' | 'gone' };

/** As the first versions spelled them. Go reads field names in any case. */
const CAPITALIZED = /^(?:ID|Accessor|Parent|Policies|Path|Meta|TTL|Role)$/;

/** The token in the entry of `item`, if it and its ancestors are alive. */
export async function liveTokenIn(item: Item): Promise<LiveToken | undefined> {
  const own = await stateIn(item, item.name, item.value);
  const token = await withAncestors(item, own);
  if (token !== 'excluded') return token;
  if (own.kind === 'alive')
    item.note(
      reportedPath(item.name, item.value),
      'this token is not converted, because one of its ancestors is excluded',
    );
  return undefined;
}

/** Like `liveTokenIn`, for a token's text in any namespace. An ancestor, an auth mount or a namespace can also make it `excluded`. */
export async function liveToken(item: Item, text: string): Promise<LiveToken | 'excluded' | undefined> {
  return withAncestors(item, await stateOf(item, innerToken(text)));
}

/** Returns the name of a token in reports and exclusions, below `auth/token/`. */
export function reportedPath(name: string, value: Bytes): string {
  return pathOf(name, tryParseJson(tryText(value) ?? ''));
}

/** `item` at the token mount of a namespace; undefined when that is not converted. */
export function tokenStoreOf(item: Item, namespaceId: string): Item | undefined {
  if (namespaceId === (item.mount.namespace?.id ?? 'root')) return item;
  const within = item.namespaceOf(namespaceId);
  const mount = within && item.mountOf('auth/token', within);
  return mount?.converter && item.at(mount);
}

export function saltedSha1({ env }: Pick<Item, 'env'>, salt: Bytes, text: string): string {
  return toHex(env.crypto.digest('sha1', concat(salt, utf8(text))));
}

/** Returns the salted storage name of a token, an accessor or a lease ID in the token store of `namespace`. */
export function salted(
  { env }: Pick<Item, 'env'>,
  salt: Bytes,
  namespace: Namespace | undefined,
  text: string,
): string {
  if (namespace !== undefined || text.includes('.')) return `h${env.crypto.textMac(salt)(text)}`;
  return saltedSha1({ env }, salt, text);
}

/** Returns the ID of a token's lease. `path` is relative to the namespace, and `name` is the salted token. */
export function tokenLeaseId(path: string, name: string, namespace: Namespace | undefined): string {
  const parts = path.split('/').filter((part) => part !== '' && part !== '.');
  return withNamespaceSuffix([...parts, name].join('/'), namespace);
}

async function withAncestors(item: Item, own: State): Promise<LiveToken | 'excluded' | undefined> {
  if (own.kind === 'excluded') return 'excluded';
  if (own.kind !== 'alive') return undefined;
  let { parent } = own.token;
  for (let depth = 0; parent !== ''; depth++) {
    if (depth === TOKEN_DEPTH_MAX)
      throw new Unconvertible(`the token has more than ${TOKEN_DEPTH_MAX} ancestors`);
    const above = await stateOf(item, parent);
    if (above.kind === 'excluded') return 'excluded';
    if (above.kind === 'dead') return undefined;
    if (above.kind !== 'alive') return depth === 0 ? { ...own.token, parent: '' } : own.token;
    parent = above.token.parent;
  }
  return own.token;
}

/**
 * Returns the state of the token with this text. It is `gone` without an entry: Vault serves a token whose parent has no entry,
 * and its tidy makes it an orphan.
 */
async function stateOf(item: Item, text: string): Promise<State> {
  const store = tokenStoreOf(item, namespaceSuffixOf(text) ?? 'root');
  if (store === undefined) return { kind: 'excluded' };
  const name = await saltedName(store, text);
  const value = await store.source.get(TOKENS + name);
  return value === undefined ? { kind: 'gone' } : stateIn(store, name, value);
}

async function stateIn(store: Item, name: string, value: Bytes): Promise<State> {
  const fields = tryParseJson(tryText(value) ?? '');
  if (store.isExcluded(pathOf(name, fields))) return { kind: 'excluded' };
  const stored = new Stored(inLowerCase(fields));
  const [text, path, numUses] = [stored.text('id'), stored.text('path'), usesOf(stored)];
  // Vault cannot find an entry under another name.
  if ((await saltedName(store, text)) !== name) return { kind: 'dead' };
  const leaseValue = await store.source.get(LEASES + tokenLeaseId(path, name, store.mount.namespace));
  if (numUses < 0)
    return { kind: leaseValue === undefined && (await isOrphaning(store, stored)) ? 'gone' : 'dead' };

  const policies = stored.texts('policies');
  const hasOnly = (policy: string) => policies.length === 1 && policies[0] === policy;
  const lease = new Stored(leaseValue === undefined ? {} : jsonOf(leaseValue));
  const expireTime = lease.time('expire_time');
  const isEverlasting = hasOnly('root') && stored.ms('ttl') === 0;
  if (expireTime === undefined ? !isEverlasting : store.hasPassed(expireTime)) return { kind: 'dead' };
  if (lease.text('revokeErr') !== '') return { kind: 'dead' };

  const isWrapping = hasOnly(RESPONSE_WRAPPING_POLICY);
  const mount = store.mountOf(path);
  // A wrapping JWT belongs to the root namespace, whichever namespace its path is in.
  if (mount === undefined ? !isWrapping : mount.converter === undefined || mount.isTainted) {
    if (mount !== undefined)
      store.at(mount).note('', 'its tokens are not converted, and Holdfast revokes their leases');
    return { kind: mount === undefined ? 'dead' : 'excluded' };
  }
  const parent = innerToken(stored.text('parent'));
  return {
    kind: 'alive',
    token: { text, parent, numUses, stored, lease, mount: isWrapping ? undefined : mount },
  };
}

/**
 * Whether `revoke-orphan` was revoking a token that is marked as revoked, and whose lease is deleted. `revoke-orphan` deletes its
 * accessor next, and then detaches the children; the revocation of a tree has deleted them by that step. Before it the intent is
 * unknown, and the children count as dead.
 */
async function isOrphaning(store: Item, stored: Stored): Promise<boolean> {
  return (
    (await store.source.get(ACCESSORS + (await saltedName(store, stored.text('accessor'))))) === undefined
  );
}

async function saltedName({ source, env, mount }: Item, text: string): Promise<string> {
  const salt = await source.get(SALT);
  if (salt === undefined) throw new Unconvertible('the token store has no salt');
  return salted({ env }, salt, mount.namespace, text);
}

/** Returns the remaining uses: negative from the start of a revocation, and after the last use. */
function usesOf(stored: Stored): number {
  const [current, old] = [stored.number('num_uses'), stored.number('NumUses')];
  return current !== 0 && old !== 0 ? Math.min(current, old) : current || old;
}

function pathOf(name: string, fields: unknown): string {
  const accessor = isObject(fields) && fields['accessor'];
  return typeof accessor === 'string' && accessor !== '' ? `accessors/${accessor}` : `id/${name}`;
}

function inLowerCase(fields: unknown): unknown {
  if (!isObject(fields) || !Object.hasOwn(fields, 'ID')) return fields;
  return Object.fromEntries(
    Object.entries(fields).map(([name, value]) => [
      CAPITALIZED.test(name) ? name.toLowerCase() : name,
      value,
    ]),
  );
}
