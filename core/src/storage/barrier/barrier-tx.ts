/**
 * Implements `Tx` for the barrier. One attempt at a transaction. It presents logical keys and plaintext, on top of a ledger
 * transaction. A derived value is a cached result that was computed from entries (see `derive`). `reader` is the namespace whose
 * share of the cache is charged, and `isKept` says whether a read may be cached.
 */
import { assert } from '../../base/assert.ts';
import { type Bytes, EMPTY } from '../../base/bytes.ts';
import { detached, textsBytes } from '../../base/footprint.ts';
import { ENTRY_BYTES_MAX } from '../../base/limits.ts';
import type { Namespace } from '../../base/namespace.ts';
import { LARGE_BYTES, paceOf } from '../../base/pace.ts';
import { Fault, Refusal } from '../../base/refusal.ts';
import { slabUtf8 } from '../../base/slab.ts';
import type { LedgerEnv } from '../ledger/env.ts';
import { Conflict, type LedgerTransaction, type Position } from '../ledger/ledger.ts';
import { UNENCRYPTED_KEYS } from './barrier.ts';
import { Derived, type DerivedCache, ReadsOf } from './derived-cache.ts';
import type { CachedEntry, DerivedCaches, EntryCache } from './entry-cache.ts';
import { type EnvelopeContext, openEnvelope, termOf, USE_ENTRY } from './envelope.ts';
import { keyringFor, type OpenKeyring } from './keyring.ts';
import { listNames, scanKeys } from './listing.ts';
import type { Derivation, Parse, ParsedForm, ReadTx, Tx } from './store.ts';

const CLASSED = /^(shared|local|own)\//;
/** A transaction with more writes uses no derived value, since each write is compared with the value's reads. */
const COMPARED_WRITES_MAX = 64;
/**
 * A transaction that uses more than this fraction of a cache stops adding to it. Otherwise it would evict what the next such
 * transaction needs first.
 */
const USED_PART_MAX = 3 / 4;

export type TxParts = {
  readonly ledgerTx: LedgerTransaction;
  /** Returns the current keyring. Throws Refusal 503 if the barrier has been sealed. */
  readonly keyring: () => OpenKeyring;
  readonly cache: EntryCache;
  readonly writable: boolean;
  readonly env: LedgerEnv;
};

export class BarrierTx implements Tx {
  readonly writes: Map<string, Bytes | undefined> = new Map<string, Bytes | undefined>();
  readonly effects: ((position: Position) => void)[] = [];
  /** Parsed forms, keyed by the written value, so that a later write of the same key does not inherit one. */
  forms: Map<Bytes, ParsedForm> | undefined;
  /** The number of reads so far. A single read is always consistent, and needs no validation. */
  reads = 0;
  hasDeleted = false;
  readonly #parts: TxParts;
  /** The last miss of `parsed`. A write reads its entry twice, first to tell a creation from an update. */
  #missed: { readonly key: string; readonly parse: Parse<unknown>; readonly parsed: unknown } | undefined;
  readonly #derivedCaches: DerivedCaches | undefined;
  #derivedBytes = 0;
  #unconfirmed: Derived[] | undefined;
  #cacheHits = 0;
  #meter: ((bytes: number) => void) | undefined;
  #readBytes = 0;
  #ended = false;

  constructor(parts: TxParts) {
    this.#parts = parts;
    this.#derivedCaches = parts.cache.derived();
  }

  /** True if this cluster has never been in a performance replication set, and so has no keyring for one. */
  get isOutsideSet(): boolean {
    return this.#parts.keyring().set === undefined;
  }

  async get(key: string, reader?: Namespace, isKept = true): Promise<Bytes | undefined> {
    this.#assertOpen(key);
    if (this.writes.has(key)) return this.writes.get(key);
    const cached = this.#cached(key);
    if (cached === undefined) return await this.#stored(key, reader, isKept);
    this.#count(cached.value?.length ?? 0);
    return cached.value?.slice();
  }

  async parsed<T>(key: string, parse: Parse<T>, reader?: Namespace, isKept = true): Promise<T | undefined> {
    this.#assertOpen(key);
    const isWritten = this.writes.has(key);
    const cached = isWritten ? undefined : this.#cached(key);
    if (cached !== undefined) return this.#parts.cache.parsed(key, cached, parse);
    // The same parse function produced it, and the first read covers both in the validation.
    if (!isWritten && this.#missed?.key === key && this.#missed.parse === parse)
      return this.#missed.parsed as T | undefined;
    // The parsed value is cached only on a second read, because most entries of a large store are read once.
    const value = isWritten ? this.writes.get(key) : await this.#stored(key, reader, isKept);
    const parsed = value === undefined ? undefined : parse(value);
    if (!isWritten) this.#missed = { key, parse, parsed };
    return parsed;
  }

  measure(meter: (bytes: number) => void): void {
    this.#meter = meter;
  }

  #count(bytes: number): void {
    this.#readBytes += bytes;
    this.#meter?.(this.#readBytes);
  }

  #cached(key: string): CachedEntry | undefined {
    const { ledgerTx, cache } = this.#parts;
    const cached = cache.get(key);
    if (cached !== undefined) {
      this.reads += 1;
      ledgerTx.observe(key);
      this.#cacheHits += 1;
    }
    return cached;
  }

  async #stored(key: string, reader: Namespace | undefined, isKept = true): Promise<Bytes | undefined> {
    const { ledgerTx, cache, env } = this.#parts;
    this.reads += 1;
    const begun = env.clock.monotonic();
    const stored = await ledgerTx.get(key);
    this.#count(stored?.length ?? 0);
    // The ledger has hashed it, and the caller will parse it.
    if ((stored?.length ?? 0) > LARGE_BYTES) await paceOf(env, begun)();
    const value = stored === undefined ? undefined : this.#decrypt(key, stored);
    if (isKept && ledgerTx.unchanged(key)) cache.offer(key, value, reader);
    env.metrics.increment('vault.cache.miss');
    env.metrics.sample('vault.barrier.get', env.clock.monotonic() - begun);
    return value;
  }

  put(key: string, value: Bytes, form?: ParsedForm): void {
    this.#assertWritable(key);
    checkEntrySize(key, value, this.#parts.env.entryBytesMax);
    this.#parts.env.checkWrite?.(key, value);
    this.writes.set(key, value);
    if (form !== undefined) this.forms = (this.forms ?? new Map()).set(value, form);
    // A placeholder, so that list and scan see the key. The ciphertext is written at commit.
    this.#parts.ledgerTx.put(key, EMPTY);
  }

  delete(key: string): void {
    this.#assertWritable(key);
    this.hasDeleted = true;
    this.writes.set(key, undefined);
    this.#parts.ledgerTx.delete(key);
  }

  async list(
    prefix: string,
    page?: { readonly after?: string; readonly limit?: number },
    reader?: Namespace,
    isKept = true,
  ): Promise<readonly string[]> {
    this.#assertPrefix(prefix);
    const { ledgerTx, env } = this.#parts;
    const begun = env.clock.monotonic();
    this.reads += 2;
    const read = () =>
      listNames(
        (range) => ledgerTx.range(range),
        prefix,
        page,
        (bytes) => this.#count(bytes),
      );
    const form = `list ${page?.limit} ${JSON.stringify(page?.after)}`;
    const names = await (isKept ? this.#listing(prefix, form, reader, read) : read());
    env.metrics.sample('vault.barrier.list', env.clock.monotonic() - begun);
    return names;
  }

  async scan(prefix: string, limit: number, after?: string, reader?: Namespace): Promise<readonly string[]> {
    this.#assertPrefix(prefix);
    this.reads += 2;
    const read = () =>
      scanKeys(
        (range) => this.#parts.ledgerTx.range(range),
        prefix,
        limit,
        after,
        (bytes) => this.#count(bytes),
      );
    // Only the first page is cached: later pages belong to a scan over much data.
    return after === undefined ? this.#listing(prefix, `scan ${limit}`, reader, read) : read();
  }

  async #listing(
    prefix: string,
    form: string,
    reader: Namespace | undefined,
    read: () => Promise<readonly string[]>,
  ): Promise<readonly string[]> {
    const cache = this.#derivedCaches?.listings;
    if (cache === undefined || prefix.startsWith('own/')) return await read();
    // `form` has no line break, so no two listings have the same key.
    const key = [prefix, form].join('\n');
    const known = this.#known(cache, key);
    // This cache holds only listings.
    if (known !== undefined) return known.value as readonly string[];
    const names = await read();
    if (!cache.admits(key)) return names;
    const listing = new Derived();
    listing.readFrom(prefix, true);
    listing.finish(key, names, textsBytes(names));
    if (!this.#mayKeep(cache, listing)) return names;
    listing.value = Object.freeze(detached(names));
    cache.keep(listing, reader);
    return names;
  }

  /**
   * Returns a derived value from the cache, or computes it. Undefined while caching is off. `whole` is the derived value that is
   * being computed from this one, if any.
   */
  derived<T>(derivation: Derivation<T>, whole?: Derived): Promise<T> | undefined {
    assert(!this.#ended, 'the transaction has ended');
    const cache = this.#derivedCaches?.values;
    if (cache === undefined) return undefined;
    const known = this.#known(cache, derivation.key);
    const derived = known ?? new Derived();
    // Record the dependency even if the computation fails, because the computation of `whole` may catch the error.
    whole?.parts.push(derived);
    // The cache key includes the kind, so the type matches.
    return known ? Promise.resolve(known.value as T) : this.#compute(cache, derivation, derived);
  }

  async #compute<T>(cache: DerivedCache, derivation: Derivation<T>, derived: Derived): Promise<T> {
    const { key, kind, reader } = derivation;
    const value = await derivation.compute(this.#recording(derivation, derived));
    derived.finish(key, value, kind.bytesOf(value));
    if (cache.admits(key) && this.#mayKeep(cache, derived)) cache.keep(derived, reader);
    return value;
  }

  #recording<T>({ kind, isOutsideSet }: Derivation<T>, derived: Derived): ReadTx {
    const isKept = !kind.replacesEntries;
    const noted = (key: string, isFolder: boolean) => {
      derived.readFrom(key, isFolder);
      return key;
    };
    return {
      isOutsideSet,
      get: (key, reader) => this.get(noted(key, false), reader, isKept),
      parsed: (key, parse, reader) => this.parsed(noted(key, false), parse, reader, isKept),
      list: (prefix, page, reader) => this.list(noted(prefix, true), page, reader, isKept),
      scan: (prefix, limit, after, reader) => this.scan(noted(prefix, true), limit, after, reader),
      derived: (part) => this.derived(part, derived),
    };
  }

  /**
   * Returns the cached value for `key`, unless this transaction has written something that it depends on. For validation, a hit
   * counts as all the reads that the value was computed from.
   */
  #known(cache: DerivedCache, key: string): Derived | undefined {
    const derived = cache.get(key);
    if (derived === undefined) return undefined;
    const reads = new ReadsOf(cache, derived);
    if (this.#mayHaveWritten(reads)) return undefined;
    const { onlyKey } = derived;
    if (onlyKey === undefined) this.#parts.ledgerTx.observeAll(reads);
    else this.#parts.ledgerTx.observe(onlyKey);
    this.reads += 2;
    this.#cacheHits += 1;
    this.#derivedBytes += derived.totalBytes;
    if (derived.mayBeAhead) {
      this.#unconfirmed ??= [];
      this.#unconfirmed.push(derived);
    }
    return derived;
  }

  #mayKeep(cache: DerivedCache, derived: Derived): boolean {
    this.#derivedBytes += derived.bytes;
    if (this.#derivedBytes > USED_PART_MAX * cache.bytesMax) return false;
    const reads = new ReadsOf(cache, derived);
    if (this.#mayHaveWritten(reads)) return false;
    const { ledgerTx } = this.#parts;
    const { onlyKey } = derived;
    return onlyKey === undefined ? ledgerTx.allUnchanged(reads) : ledgerTx.unchanged(onlyKey);
  }

  #mayHaveWritten(reads: ReadsOf): boolean {
    if (this.writes.size > COMPARED_WRITES_MAX) return true;
    for (const key of this.writes.keys()) if (reads.includes(key)) return true;
    return false;
  }

  /**
   * On a standby node, a listing of the shared storage may show commits whose WAL entries the node has not applied yet. This
   * marks the cached listings that the transaction used as free of that risk. Call it after a standby node's validation, which
   * has caught up with the storage.
   */
  confirmListings(): void {
    for (const derived of this.#unconfirmed ?? []) derived.mayBeAhead = false;
  }

  afterCommit(effect: (position: Position) => void): void {
    assert(!this.#ended, 'the transaction has ended');
    this.effects.push(effect);
  }

  /** Ends the attempt. It must not be used afterwards. */
  end(): void {
    if (!this.#ended && this.#cacheHits > 0)
      this.#parts.env.metrics.increment('vault.cache.hit', this.#cacheHits);
    this.#ended = true;
  }

  #decrypt(key: string, stored: Bytes): Bytes {
    if (UNENCRYPTED_KEYS.has(key)) return stored;
    const keyring = keyringFor(this.#parts.keyring(), key);
    const term = termOf(stored);
    const own = key.startsWith('own/') ? keyring.own.filter((each) => each.term === term) : undefined;
    const handle = own ? own.shift()?.handle : keyring.handles.get(term ?? -1);
    // A key rotation has just committed, and the keyring in memory is about to be updated.
    if (term !== undefined && handle === undefined) throw new Conflict('the entry is under a newer key');
    const context: EnvelopeContext = { use: USE_ENTRY, barrierId: keyring.id, name: slabUtf8(key) };
    let value = handle && openEnvelope(handle, context, stored);
    // The term of an `own/` entry is part of a root key's ID, so two keys may share it.
    if (own) for (const other of own) value ??= openEnvelope(other.handle, context, stored);
    if (value === undefined)
      throw new Fault('a stored entry cannot be decrypted: it is damaged or belongs to another barrier');
    return value;
  }

  #assertOpen(key: string): void {
    assert(!this.#ended, 'the transaction has ended');
    assert(CLASSED.test(key), 'a key begins with shared/, local/ or own/');
  }

  #assertPrefix(prefix: string): void {
    this.#assertOpen(prefix);
    assert(prefix.endsWith('/'), 'a prefix ends with "/"');
  }

  #assertWritable(key: string): void {
    this.#assertOpen(key);
    assert(this.#parts.writable, 'a write in a transaction that only reads');
  }
}

/** Throws Refusal 413 for a value above the size limit. `configured` is the `max_entry_size` setting. */
export function checkEntrySize(key: string, value: Bytes, configured: number | undefined): void {
  const bytesMax = bytesMaxOf(key, configured);
  if (value.length > bytesMax) throw new Refusal(413, `the entry is larger than ${bytesMax} bytes`);
}

/**
 * Returns the size limit for `key`. A limit below the default does not apply to the server's internal data, such as mount tables
 * and stranded writes, which it splits into entries of the default size.
 */
function bytesMaxOf(key: string, configured = ENTRY_BYTES_MAX): number {
  return configured < ENTRY_BYTES_MAX && /^(?:own\/|\w+\/core\/(?!policy\/))/.test(key)
    ? ENTRY_BYTES_MAX
    : configured;
}
