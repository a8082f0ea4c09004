/**
 * Receives a snapshot of Vault or OpenBao. Only a whole file with matching checksums yields one. It needs no key. The encrypted
 * entries are written to a spool, a scratch file in which they can be looked up. `sums` is the snapshot's list of checksums, and
 * `sealedSums` the copy of it that the seal has encrypted.
 */
import type { BackupEdge } from '../../backup/deps.ts';
import { Spool } from '../../backup/spool.ts';
import { type Bytes, toHex } from '../../base/bytes.ts';
import type { Env, Signal } from '../../base/env.ts';
import { badRequest } from '../../base/refusal.ts';
import type { ArchiveFile, ForeignArchive } from '../../storage/archive/archive.ts';
import { FOREIGN_MESSAGE_BYTES_MAX, type Message, messagesIn } from '../../storage/archive/message.ts';
import { blobOf } from './blob.ts';
import { ofEnterprise, refuseEnterprise } from './enterprise.ts';
import {
  damaged,
  inMigration,
  KEYRING,
  RECOVERY_CONFIG,
  RECOVERY_KEY,
  SEAL_CONFIG,
  type SourceSeal,
  sealConfigOf,
  WRAPPED_ROOT_KEY,
} from './seal-entries.ts';

export type SourceSnapshot = ForeignArchive & {
  readonly entries: number;
  /** The same in all snapshots of a cluster, also after a rekey or a seal migration. Not secret. */
  readonly clusterId: string;
  readonly seal: SourceSeal;
  readonly spool: Spool;
  readonly sums: Bytes;
  readonly sealedSums: Bytes;
  discard(): Promise<void>;
};

type ReceiveOptions = {
  readonly signal?: Signal | undefined;
  readonly progress?: (at: {
    readonly entries: number;
    readonly bytes: number;
    readonly totalBytes: number;
  }) => void;
};

/**
 * The entry from which the cluster ID is derived. It is written once, at the initialization, and Vault never re-encrypts an
 * entry.
 */
const TOKEN_SALT = 'sys/token/salt';
/** Nonce, a JSON array with 32 bytes in base64, and tag. Among auto seals only pkcs11 gives this length, with a colon in its key ID. */
const SHAMIR_CIPHERTEXT_BYTES = 12 + 48 + 16;

/** Receives a snapshot. For a file that cannot be converted it throws Refusal with the cause, and keeps nothing of it. */
export async function receiveSnapshot(
  { env, edge }: { readonly env: Env; readonly edge: Pick<BackupEdge, 'scratchFile'> },
  file: ArchiveFile,
  { signal, progress }: ReceiveOptions = {},
): Promise<SourceSnapshot> {
  const archive = await file.foreign?.();
  if (archive === undefined) throw badRequest('the file is not a snapshot of Vault or OpenBao');
  const takenAt = Math.min(archive.takenAt, env.clock.now());
  const at = { entries: 0, bytes: 0, totalBytes: archive.bytes };

  async function* counted(state: AsyncIterable<Bytes>): AsyncGenerator<Bytes> {
    for await (const piece of state) {
      if (signal?.aborted) throw signal.reason;
      yield piece;
      at.bytes += piece.length;
      progress?.({ ...at });
    }
  }
  function inspect(entry: Message): void {
    refuseEnterprise(entry);
    at.entries += 1;
  }

  const scratch = await edge.scratchFile(archive.bytes);
  try {
    const {
      taken: spool,
      sums,
      sealedSums,
    } = await file.read((state) =>
      Spool.write(scratch, messagesIn(counted(state), FOREIGN_MESSAGE_BYTES_MAX), inspect),
    );
    const seal = sealOf(spool);
    const salt = spool.get(TOKEN_SALT);
    if (salt === undefined) throw damaged(TOKEN_SALT);
    const clusterId = toHex(env.crypto.sha256(salt));
    return {
      ...archive,
      takenAt,
      entries: at.entries,
      clusterId,
      seal,
      spool,
      sums,
      sealedSums,
      discard: () => scratch.discard(),
    };
  } catch (error) {
    await scratch.discard();
    throw error;
  }
}

/**
 * Determines the snapshot's seal, and refuses an inconsistent one: a seal migration writes the recovery key, the root key and the
 * two configurations one after another.
 */
function sealOf(spool: Spool): SourceSeal {
  if (spool.get(KEYRING) === undefined)
    throw badRequest(`the file is not a snapshot of Vault or OpenBao: it has no ${KEYRING}`);
  const config = sealConfigOf(SEAL_CONFIG, spool.get(SEAL_CONFIG));
  if (config.type === 'multiseal') throw ofEnterprise(SEAL_CONFIG, 'names several seals');
  const wrapped = spool.get(WRAPPED_ROOT_KEY);
  const blob = wrapped && blobOf(WRAPPED_ROOT_KEY, wrapped);
  const isShamir =
    blob === undefined || (!blob.keyId.includes(':') && blob.ciphertext.length === SHAMIR_CIPHERTEXT_BYTES);
  if (isShamir !== (config.type === 'shamir'))
    throw inMigration(`its root key is not encrypted by its ${config.type} seal`);
  if (isShamir && config.shares === 0) throw damaged(SEAL_CONFIG);
  if (isShamir) return config;
  const recovery = spool.get(RECOVERY_CONFIG);
  if (recovery !== undefined) return { ...sealConfigOf(RECOVERY_CONFIG, recovery), type: config.type };
  if (spool.get(RECOVERY_KEY) !== undefined) throw inMigration(`it has no ${RECOVERY_CONFIG}`);
  return { type: config.type, shares: 0, threshold: 0 };
}
