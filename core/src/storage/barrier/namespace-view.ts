/**
 * A view of a transaction that maps logical keys, which are the same in every namespace, to the storage keys of one namespace
 * (docs/formats/namespaces.md).
 *
 * Policies, quotas, identity and token roles keep their logical keys, and are stored in the namespace's built-in mounts. So
 * whatever filters, deletes or reports the data of a mount covers them too. Mount tables, tokens and leases are one store each
 * for the cluster, and their modules read `tx.namespace`.
 */
import { assert } from '../../base/assert.ts';
import type { Bytes } from '../../base/bytes.ts';
import {
  type BuiltinType,
  builtinUuid,
  type Namespace,
  parseBuiltinUuid,
  sameNamespace,
} from '../../base/namespace.ts';
import { type Parse, type ParsedForm, type ReadTx, type Store, type Tx, withoutWrites } from './store.ts';

/** Keys below `logical` are stored below `<root><UUID of the mount>/<folder>`. */
type Area = {
  readonly logical: string;
  readonly root: string;
  readonly mount: BuiltinType;
  readonly folder: string;
};

const AREAS: readonly Area[] = [
  { logical: 'shared/core/policy/', root: 'shared/logical/', mount: 'system', folder: 'policy/' },
  { logical: 'shared/core/quotas/', root: 'shared/logical/', mount: 'system', folder: 'quotas/' },
  { logical: 'local/core/quotas/', root: 'local/logical/', mount: 'system', folder: 'quotas/' },
  { logical: 'shared/identity/', root: 'shared/logical/', mount: 'identity', folder: '' },
  { logical: 'local/identity/', root: 'local/logical/', mount: 'identity', folder: '' },
  { logical: 'shared/token/roles/', root: 'shared/auth/', mount: 'token', folder: 'roles/' },
  { logical: 'shared/core/mount-migrations/', root: 'shared/logical/', mount: 'system', folder: 'remount/' },
  { logical: 'local/core/mount-migrations/', root: 'local/logical/', mount: 'system', folder: 'remount/' },
  { logical: 'local/core/recently-deleted/', root: 'local/logical/', mount: 'system', folder: 'deleted/' },
  { logical: 'shared/import/', root: 'local/logical/', mount: 'system', folder: 'import/' },
];

/** All other keys that a namespace may write. Each key or entry there names its mount or its namespace. */
const CLUSTER_WIDE =
  /^(?:shared|local)\/(?:logical\/|auth\/|token\/|lease\/|cubbyhole\/|core\/(?:mounts|auth|mount-deletions\/|tombstones\/|retained\/|synchronous\/|held-mounts$|performance\/filters\/|features\/|namespaces\/|locked-users\/|mended\/|wrapping\/jwtkey$))/;

/** Returns a view of `tx` in `namespace`, regardless of the namespace that it was in. */
export function inNamespace(tx: Tx, namespace: Namespace | undefined): Tx;
export function inNamespace(tx: ReadTx, namespace: Namespace | undefined): ReadTx;
export function inNamespace(tx: ReadTx, namespace: Namespace | undefined): Tx {
  if (sameNamespace(tx.namespace, namespace)) return withoutWrites(tx);
  const root = tx instanceof NamespaceTx ? tx.root : withoutWrites(tx);
  return namespace === undefined ? root : new NamespaceTx(root, namespace);
}

/** Returns a view of `store` whose transactions all run in `namespace`. */
export function storeInNamespace(store: Store, namespace: Namespace | undefined): Store {
  if (namespace === undefined) return store;
  return {
    transact: (work, beforeEffect) => store.transact((tx) => work(inNamespace(tx, namespace)), beforeEffect),
    read: (work) => store.read((tx) => work(inNamespace(tx, namespace))),
  };
}

/** The logical prefixes of all that a namespace stores in one of its built-in mounts. */
export function areasOf(type: BuiltinType): readonly string[] {
  return AREAS.filter(({ mount }) => mount === type).map(({ logical }) => logical);
}

/** Returns the storage key for a key or a prefix of `namespace`. */
export function storedKey(namespace: Pick<Namespace, 'id'> | undefined, key: string): string {
  const area = namespace && AREAS.find(({ logical }) => key.startsWith(logical));
  if (namespace === undefined || area === undefined) return key;
  return `${area.root}${builtinUuid(area.mount, namespace.id)}/${area.folder}${key.slice(area.logical.length)}`;
}

/** The inverse of `storedKey`; undefined for a key outside the built-in mounts of namespaces. */
export function logicalKey(
  stored: string,
): { readonly id: string; readonly mount: BuiltinType; readonly key: string } | undefined {
  const [, root, uuid = '', rest = ''] = /^(\w+\/(?:logical|auth)\/)([^/]+)\/(.*)$/s.exec(stored) ?? [];
  const { id, type } = parseBuiltinUuid(uuid) ?? {};
  const area = AREAS.find((one) => one.root === root && one.mount === type && rest.startsWith(one.folder));
  if (id === undefined || area === undefined) return undefined;
  return { id, mount: area.mount, key: area.logical + rest.slice(area.folder.length) };
}

class NamespaceTx implements Tx {
  readonly root: Tx;
  readonly namespace: Namespace;

  constructor(root: Tx, { id, path }: Namespace) {
    this.root = root;
    this.namespace = { id, path };
  }

  /** True if this cluster has never been in a performance replication set. */
  get isOutsideSet(): boolean | undefined {
    return this.root.isOutsideSet;
  }

  get(key: string): Promise<Bytes | undefined> {
    return this.root.get(storedKey(this.namespace, key), this.namespace);
  }

  parsed<T>(key: string, parse: Parse<T>): Promise<T | undefined> {
    return this.root.parsed(storedKey(this.namespace, key), parse, this.namespace);
  }

  put(key: string, value: Bytes, form?: ParsedForm): void {
    this.root.put(this.#written(key), value, form);
  }

  delete(key: string): void {
    this.root.delete(this.#written(key));
  }

  list(prefix: string, page?: Parameters<Tx['list']>[1]): Promise<readonly string[]> {
    return this.root.list(storedKey(this.namespace, prefix), page, this.namespace);
  }

  async scan(prefix: string, limit: number, after?: string): Promise<readonly string[]> {
    const stored = storedKey(this.namespace, prefix);
    if (stored === prefix) return this.root.scan(prefix, limit, after, this.namespace);
    if (after !== undefined && !after.startsWith(prefix) && after > prefix) return [];
    const storedAfter = after?.startsWith(prefix) ? stored + after.slice(prefix.length) : undefined;
    return (await this.root.scan(stored, limit, storedAfter, this.namespace)).map(
      (key) => prefix + key.slice(stored.length),
    );
  }

  afterCommit(effect: Parameters<Tx['afterCommit']>[0]): void {
    this.root.afterCommit(effect);
  }

  #written(key: string): string {
    const stored = storedKey(this.namespace, key);
    assert(CLUSTER_WIDE.test(stored), 'a namespace writes an entry of the root namespace');
    return stored;
  }
}
