/** The plaintext storage of a Vault, with its built-in mounts. */
import { type Bytes, utf8 } from '../../base/bytes.ts';
import type { Product } from '../../convert/contract/converter.ts';
import type { SourceEntry } from '../../convert/run/claims.ts';
import type { ConvertedSource } from '../../convert/run/conversion.ts';
import type { Json } from '../../model/logical/request.ts';
import { splitTable } from '../../model/mounts/mount.ts';
import { prefixEnd } from '../../storage/engine/engine.ts';
import { SortedMap } from '../../storage/engine/sorted-map.ts';

/** An object is stored as JSON. */
type Value = Bytes | string | object;

export type TestMount = {
  readonly uuid: string;
  readonly accessor: string;
  readonly prefix: string;
  put(key: string, value: Value): void;
  delete(key: string): void;
  /** Changes fields of its row in the mount table. */
  tune(fields: Json): void;
  /** Removes its row, and leaves its data. */
  unmount(): void;
};

export const BACKEND_AWARE_UUID = 'b0000000-0000-4000-8000-000000000000';

type Shared = { readonly stored: SortedMap<Bytes>; readonly changed: Set<string>; uuids: number };

/** A namespace of the source. Its keys and paths are relative to it. */
class TestNamespace {
  readonly prefix: string;
  readonly identity: TestMount;
  readonly cubbyhole: TestMount;
  readonly #id: string;
  readonly #shared: Shared;
  readonly #tables = { mounts: new Map<string, Json>(), auth: new Map<string, Json>() };

  constructor(shared: Shared, id: string, prefix: string) {
    this.#shared = shared;
    this.#id = id;
    this.prefix = prefix;
    this.mount('sys/', 'system');
    this.mount('auth/token/', 'token');
    this.identity = this.mount('identity/', 'identity');
    this.cubbyhole = this.mount('cubbyhole/', 'cubbyhole');
  }

  put(key: string, value: Value): void {
    const bytes =
      value instanceof Uint8Array ? value : utf8(typeof value === 'string' ? value : JSON.stringify(value));
    this.#shared.stored.set(this.prefix + key, bytes);
    this.#shared.changed.add(this.prefix + key);
  }

  delete(key: string): void {
    this.#shared.stored.delete(this.prefix + key);
    this.#shared.changed.add(this.prefix + key);
  }

  /** `at` is such as `auth/approle/`. `fields` are those of its row. */
  mount(at: string, type: string, fields: Json = {}): TestMount {
    const { table, path } = splitTable(at);
    const rows = this.#tables[table];
    const uuid = this.#newUuid();
    const accessor = `${table === 'auth' ? 'auth_' : ''}${type}_${uuid.slice(-8)}`;
    const folder = `${table === 'auth' ? 'auth' : 'logical'}/${uuid}/`;
    const store = () => this.put(`core/${table}`, { type: table, entries: [...rows.values()] });
    const tune = (changed: Json) => {
      rows.set(uuid, { ...rows.get(uuid), ...changed });
      store();
    };
    tune({
      table,
      path,
      type,
      uuid,
      accessor,
      backend_aware_uuid: BACKEND_AWARE_UUID,
      namespace_id: this.#id,
      ...fields,
    });
    return {
      uuid,
      accessor,
      prefix: this.prefix + folder,
      put: (key, value) => this.put(folder + key, value),
      delete: (key) => this.delete(folder + key),
      tune,
      unmount() {
        rows.delete(uuid);
        store();
      },
    };
  }

  /** A child as OpenBao stores it. `path` is relative to the root. */
  namespace(path: string, id: string, fields: Json = {}): TestNamespace {
    const uuid = this.#newUuid();
    this.put(`core/namespaces/${uuid}`, { id, uuid, path, ...fields });
    return new TestNamespace(this.#shared, id, `namespaces/${uuid}/`);
  }

  #newUuid(): string {
    return `a0000000-0000-4000-8000-${String(++this.#shared.uuids).padStart(12, '0')}`;
  }
}

export class TestSource extends TestNamespace implements ConvertedSource {
  product: Product = 'vault';
  readonly terms: Map<number, Bytes> = new Map([[1, new Uint8Array(32).fill(1)]]);
  readonly #shared: Shared;

  constructor() {
    const shared = { stored: new SortedMap<Bytes>(), changed: new Set<string>(), uuids: 0 };
    super(shared, 'root', '');
    this.#shared = shared;
  }

  get entries(): number {
    return this.#shared.stored.size;
  }

  /** The keys that were written since the last call. */
  takeChanged(): readonly string[] {
    const keys = [...this.#shared.changed];
    this.#shared.changed.clear();
    return keys;
  }

  async get(key: string): Promise<Bytes | undefined> {
    return this.#shared.stored.get(key);
  }

  async list(folder: string): Promise<readonly string[]> {
    const names = [...this.scan(folder)].map(({ key }) => key.slice(folder.length).replace(/\/.*/s, '/'));
    return [...new Set(names)].filter((name) => name !== '');
  }

  *scan(prefix: string, from: string = prefix): Generator<SourceEntry> {
    for (const [key, value] of this.#shared.stored.entries(
      from,
      prefix === '' ? undefined : prefixEnd(prefix),
    ))
      yield { key, value: () => value };
  }

  termKeys(): ReadonlyMap<number, Bytes> {
    return this.terms;
  }
}
