/**
 * Signs and stores the reports of a replication set: those of role changes, restores and drills. They form a set that only grows,
 * up to a limit, so two copies are merged without a conflict. It is below `own/` and not in the WAL: a DR secondary adds to it too,
 * and neither a restore nor a failover takes a report back.
 *
 * The seed of the Ed25519 key is a MAC of a fixed label under a key that all clusters share that descend from one initialization
 * (a lineage). So every unsealed cluster of a replication set has the same key, a DR secondary needs no write to get it, and it
 * survives failovers, rekeys and restores. Every other use of that MAC begins with another label.
 */
import { signedText } from '@holdfast/api/drill';
import type { SignedReport } from '@holdfast/api/report';
import { assert } from '../../../base/assert.ts';
import { type Bytes, concat, fromBase64, toBase64, toHex, utf8 } from '../../../base/bytes.ts';
import type { Env } from '../../../base/env.ts';
import { mapPaced, paceOf } from '../../../base/pace.ts';
import type { BarrierControl } from '../../../storage/barrier/barrier.ts';
import { getFrozenJson, jsonEntry, putJson } from '../../../storage/barrier/json-entry.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import type { Entry } from '../../../storage/engine/engine.ts';

type Signer = { readonly env: Env; readonly barrier: BarrierControl };

export const REPORTS_PREFIX = 'own/reports/';
/** Drills and other operations each have this many, so that daily drills, of more than a year, displace no failover. */
const REPORTS_MAX = 400;
/** The name of a report: its kind, its ID, which begins with its time, and its revision. */
const NAME = /^((drill|operation)-[\w-]{1,64})\.\d$/;
const ED25519 = { kind: 'ed25519' } as const;
/** PKCS#8 of an Ed25519 key, up to its seed (RFC 8410, section 7). */
const BEFORE_SEED = [0x30, 0x2e, 2, 1, 0, 0x30, 5, 6, 3, 0x2b, 0x65, 0x70, 4, 0x22, 4, 0x20];

export function nameOf(record: SignedReport['record']): string {
  return 'command' in record ? `operation-${record.id}.${record.revision}` : `drill-${record.id}.1`;
}

export class ReportStore {
  readonly #signer: Signer;
  readonly #changed: () => void;

  constructor(signer: Signer, changed: () => void) {
    this.#signer = signer;
    this.#changed = changed;
  }

  /** SubjectPublicKeyInfo, base64. */
  publicKey(): string {
    return toBase64(this.#publicKey());
  }

  /** Whether `signature` (base64) is this replication set's signature of `record`. */
  async isSigned(record: unknown, signature: string): Promise<boolean> {
    const bytes = fromBase64(signature);
    if (bytes === undefined) return false;
    return this.#signer.env.crypto.keys.verify(this.#publicKey(), ED25519, utf8(signedText(record)), bytes);
  }

  /** Signs and stores a record. */
  async add(record: SignedReport['record']): Promise<void> {
    const { keys } = this.#signer.env.crypto;
    // The stored form has no undefined fields.
    const text = utf8(signedText(JSON.parse(JSON.stringify(record))));
    const signature = toBase64(await keys.sign(this.#privateKey(), ED25519, text));
    await this.#put({ record, signature, public_key: this.publicKey() });
  }

  /** Stores a report from elsewhere, unless its signature is wrong. */
  async adopt({ record, signature }: SignedReport): Promise<void> {
    if (await this.isSigned(record, signature))
      await this.#put({ record, signature, public_key: this.publicKey() });
  }

  names(): Promise<readonly string[]> {
    return this.#signer.barrier.read((tx) => this.#namesIn(tx));
  }

  /** Those of `names` that this cluster lacks and would keep. */
  async wanted(names: readonly string[]): Promise<readonly string[]> {
    return newAmong(names, await this.names());
  }

  read(name: string): Promise<SignedReport | undefined> {
    return this.#signer.barrier.read((tx) => getFrozenJson<SignedReport>(tx, this.#prefix() + name));
  }

  /** Returns the report whose record has this ID, in any case. */
  async find(id: string): Promise<SignedReport | undefined> {
    const name = (await this.names()).find(
      (one) => one.slice(one.indexOf('-') + 1, -2).toUpperCase() === id.toUpperCase(),
    );
    return name === undefined ? undefined : this.read(name);
  }

  /** Returns every report, newest first. */
  async all(): Promise<readonly SignedReport[]> {
    const pace = paceOf(this.#signer.env);
    const reports: SignedReport[] = [];
    for (const name of await this.names()) {
      const report = await this.read(name);
      if (report !== undefined) reports.push(report);
      await pace();
    }
    return reports.sort((a, b) => (a.record.id < b.record.id ? 1 : -1));
  }

  /** Returns the reports as the entries of a snapshot, encrypted under the current key. */
  async entries(): Promise<readonly Entry[]> {
    const { env, barrier } = this.#signer;
    return mapPaced(await this.all(), paceOf(env), (report) => {
      const key = this.#prefix() + nameOf(report.record);
      return { key, value: barrier.ownEntry(key, jsonEntry(report)) };
    });
  }

  async #put(report: SignedReport): Promise<void> {
    const name = nameOf(report.record);
    await this.#signer.barrier.transact(async (tx) => {
      const held = await this.#namesIn(tx);
      const kept = keptOf([...held, name]);
      for (const old of held) if (!kept.has(old)) tx.delete(this.#prefix() + old);
      if (kept.has(name) && !held.includes(name)) putJson(tx, this.#prefix() + name, report);
    });
    this.#changed();
  }

  async #namesIn(tx: ReadTx): Promise<readonly string[]> {
    const prefix = this.#prefix();
    return (await tx.scan(prefix, 2 * REPORTS_MAX)).map((key) => key.slice(prefix.length));
  }

  /** A cluster that joins another lineage keeps its `own/` entries, but its reports are not those of the new set. */
  #prefix(): string {
    const id = toHex(this.#signer.barrier.lineageMac(utf8('holdfast reports v1'))).slice(0, 8);
    return `${REPORTS_PREFIX}${id}/`;
  }

  #publicKey(): Bytes {
    const key = this.#signer.env.crypto.keys.read(this.#privateKey());
    assert(key !== undefined, 'any 32 bytes are the seed of a key');
    return key.publicKey;
  }

  #privateKey(): Bytes {
    return concat(
      Uint8Array.from(BEFORE_SEED),
      this.#signer.barrier.lineageMac(utf8('holdfast drill key v1')),
    );
  }
}

/** Those of `names` that a cluster which holds `held` would add. */
export function newAmong(names: readonly string[], held: readonly string[]): readonly string[] {
  return [...keptOf([...held, ...names]).difference(new Set(held))];
}

/** The last revision of the newest reports of each kind. */
function keptOf(names: readonly string[]): ReadonlySet<string> {
  const kinds = new Map<string, Map<string, string>>();
  for (const name of names.toSorted().reverse()) {
    const [, report, kind] = NAME.exec(name) ?? [];
    if (report === undefined || kind === undefined) continue;
    const kept = kinds.getOrInsert(kind, new Map());
    if (kept.size < REPORTS_MAX) kept.getOrInsert(report, name);
  }
  return new Set(kinds.values().flatMap((kept) => kept.values()));
}
