/**
 * A restore that adds a root token to the backup of another cluster. The caller has to supply the key shares or the static seal
 * key of that backup, so the token grants nothing that they lack. That this server's seal can open the backup is not enough.
 */
import { type Bytes, fromHex, wipe } from '../base/bytes.ts';
import { badRequest } from '../base/refusal.ts';
import { createRootToken } from '../model/tokens/create.ts';
import type { GivenKeys } from '../replication/dr/commands/restore.ts';
import { KEY_BYTES } from '../storage/barrier/keyring.ts';
import type { Ledger } from '../storage/ledger/ledger.ts';
import { checkPreparedToken } from '../storage/seal/initialize.ts';
import { readSealEntries } from '../storage/seal/seal-entries.ts';
import { quorumOf } from '../storage/seal/sealed-root-key.ts';
import { SHARES_MAX } from '../storage/seal/shamir/split.ts';
import { checkShareLength, decodeShare } from '../storage/seal/share-text.ts';
import { decodeCopies } from '../storage/seal/wrapped-root-key.ts';
import { type BackupDeps, requireBackupIo } from './deps.ts';
import type { RestoreRequest } from './source.ts';

const NOT_OPENED =
  'the given keys do not open the backup: it needs the static seal key, or a quorum of the key shares, of the restored time. The data of this server is unchanged';

/**
 * Parses the keys of such a restore. Returns undefined for an ordinary restore, and throws Refusal 400 for malformed keys. In the
 * result, `rootKeyOf` gets the backup's root key with them, and `prepare` adds the token to the restored data.
 */
export function givenKeysOf(deps: BackupDeps, request: RestoreRequest): GivenKeys | undefined {
  const { root_token: token, key_shares: shareTexts = [], static_keys: keyTexts = [] } = request;
  const count = shareTexts.length + keyTexts.length;
  if (token === undefined && count === 0) return undefined;
  if (token === undefined || count === 0 || count > SHARES_MAX)
    throw badRequest(
      `root_token needs 1 to ${SHARES_MAX} key_shares or static_keys, and these need root_token`,
    );
  checkPreparedToken('root_token', token);
  const shares = [...new Set(shareTexts)].map(decodeShare);
  for (const share of shares) checkShareLength(share, 'invalid key share: ');
  const staticKeys = keyTexts.map((text) => {
    const key = fromHex(text.trim());
    if (key?.length !== KEY_BYTES) throw badRequest(`each of static_keys must be ${KEY_BYTES} bytes in hex`);
    return key;
  });
  return {
    rootKeyOf: async (staged, wrapped) =>
      (await byStaticKey(deps, staged, wrapped, staticKeys)) ?? byShares(deps, staged, shares),
    async prepare(restored) {
      await restored.transact((tx) => createRootToken(tx, { env: deps.env, cipher: restored.cipher }, token));
      deps.env.log.named('backup').write('warn', 'added a root token to the restored data');
    },
  };
}

async function byStaticKey(
  deps: BackupDeps,
  staged: Ledger,
  wrapped: readonly Bytes[],
  keys: readonly Bytes[],
): Promise<Bytes | undefined> {
  const copies = wrapped
    .flatMap((stored) => decodeCopies(stored) ?? [])
    .filter(({ type }) => type === 'static');
  for (const { ciphertext } of copies) {
    for (const key of keys) {
      const rootKey = requireBackupIo(deps).unwrapStatic?.(key, ciphertext);
      if (rootKey === undefined) continue;
      if (await deps.barrier.over(staged).verifyRootKey(rootKey)) return rootKey;
      wipe(rootKey);
    }
  }
  return undefined;
}

async function byShares(
  { env }: BackupDeps,
  staged: Ledger,
  shares: readonly Bytes[],
): Promise<Bytes | undefined> {
  const entries = await readSealEntries(staged);
  const isEnough = entries !== undefined && shares.length >= entries.config.threshold;
  const quorum = isEnough && quorumOf(env, entries.sealedRootKey, shares.slice(0, entries.config.threshold));
  if (!quorum) throw badRequest(NOT_OPENED);
  wipe(quorum.unsealKey);
  return quorum.rootKey;
}
