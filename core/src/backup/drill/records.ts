/**
 * Signs and stores the records of drills.
 *
 * The seed of the Ed25519 key is a MAC of a fixed label under a key that all clusters share that descend from one initialization
 * (a lineage). So every unsealed cluster of a replication set has the same key, a DR secondary needs no write to get it, and it
 * survives failovers, rekeys and restores. Every other use of that MAC begins with another label.
 */
import { type DrillRecord, type DrillSummary, type SignedDrill, signedText } from '@holdfast/api/drill';
import { assert } from '../../base/assert.ts';
import { type Bytes, concat, fromBase64, toBase64, utf8 } from '../../base/bytes.ts';
import { Refusal } from '../../base/refusal.ts';
import { LAST_DRILL_KEY, type LastDrill } from '../../replication/operations/facts/last-drill.ts';
import { getJson, putJson } from '../../storage/barrier/json-entry.ts';
import type { ReadTx } from '../../storage/barrier/store.ts';
import type { BackupDeps } from '../deps.ts';

type Signer = Pick<BackupDeps, 'env' | 'barrier'>;

const LIST_KEY = 'own/drill/list';
const RECORD_PREFIX = 'own/drill/record/';
/** More than a year of daily drills. */
const RECORDS_MAX = 400;
const ED25519 = { kind: 'ed25519' } as const;
/** PKCS#8 of an Ed25519 key, up to its seed (RFC 8410, section 7). */
const BEFORE_SEED = [0x30, 0x2e, 2, 1, 0, 0x30, 5, 6, 3, 0x2b, 0x65, 0x70, 4, 0x22, 4, 0x20];

export function publicKeyOf(signer: Signer): Bytes {
  const key = signer.env.crypto.keys.read(privateKeyOf(signer));
  assert(key !== undefined, 'any 32 bytes are the seed of a key');
  return key.publicKey;
}

/** Whether `signature` (base64) is this cluster's signature of `record`. */
export async function isSigned(signer: Signer, record: unknown, signature: string): Promise<boolean> {
  const bytes = fromBase64(signature);
  if (bytes === undefined) return false;
  return signer.env.crypto.keys.verify(publicKeyOf(signer), ED25519, utf8(signedText(record)), bytes);
}

/**
 * Signs and stores a record. With `counts` it becomes the last drill; a cancelled one does not, because it says nothing about the
 * DR secondary.
 */
export async function storeRecord(signer: Signer, record: DrillRecord, counts: boolean): Promise<void> {
  const signature = await signer.env.crypto.keys.sign(
    privateKeyOf(signer),
    ED25519,
    utf8(signedText(record)),
  );
  const signed: SignedDrill = {
    record,
    signature: toBase64(signature),
    public_key: toBase64(publicKeyOf(signer)),
  };
  const { id, finished, passed, time_to_serve_ms, error } = record;
  const last: LastDrill = { time: Date.parse(finished), passed, timeToServeMs: time_to_serve_ms };
  await signer.barrier.transact(async (tx) => {
    const all = [{ id, finished, passed, time_to_serve_ms, error }, ...(await listRecords(tx))];
    for (const old of all.splice(RECORDS_MAX)) tx.delete(RECORD_PREFIX + old.id);
    putJson(tx, LIST_KEY, all);
    putJson(tx, RECORD_PREFIX + id, signed);
    if (counts) putJson(tx, LAST_DRILL_KEY, last);
  });
}

export async function listRecords(tx: ReadTx): Promise<readonly DrillSummary[]> {
  return (await getJson<readonly DrillSummary[]>(tx, LIST_KEY)) ?? [];
}

export async function readRecord(tx: ReadTx, id: string): Promise<SignedDrill> {
  const signed = await getJson<SignedDrill>(tx, RECORD_PREFIX + id.toUpperCase());
  if (signed === undefined) throw new Refusal(404, 'this cluster has no record of a drill with this id');
  return signed;
}

function privateKeyOf({ barrier }: Signer): Bytes {
  return concat(Uint8Array.from(BEFORE_SEED), barrier.lineageMac(utf8('holdfast drill key v1')));
}
