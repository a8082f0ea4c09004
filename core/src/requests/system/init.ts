/**
 * sys/init: reports whether the cluster is initialized, and initializes it. An uninitialized Raft node that is configured to
 * initialize itself also shows `self_initialization`, from which such nodes choose the one that does it.
 */
import { sysInit } from '@holdfast/api/endpoints/sys-seal';
import { toBase64, toHex, wipe } from '../../base/bytes.ts';
import { badRequest } from '../../base/refusal.ts';
import { firstUseOf } from '../../replication/link/first-use.ts';
import { checkPreparedToken } from '../../storage/seal/initialize.ts';
import { SHARES_MAX } from '../../storage/seal/shamir/split.ts';
import { decodeShare } from '../../storage/seal/share-text.ts';
import { type SystemHandler, systemRoute } from '../kernel/core.ts';

const SHAMIR_FIELDS = ['secret_shares', 'secret_threshold', 'pgp_keys'] as const;
const RECOVERY_FIELDS = [
  'recovery_shares',
  'recovery_threshold',
  'recovery_pgp_keys',
  'recovery_strict',
] as const;

const read: SystemHandler<typeof sysInit> = async ({ core }) => {
  const { initialized } = await core.seal.status();
  const { selfInit } = core.config;
  const isCandidate = !initialized && selfInit?.sees !== undefined;
  return { bare: { initialized, ...(isCandidate && { self_initialization: selfInit }) } };
};

const update: SystemHandler<typeof sysInit> = async ({ core, fields }) => {
  const type = (await core.seal.status()).auto?.type ?? 'shamir';
  const isAuto = type !== 'shamir';
  const misplaced = (isAuto ? SHAMIR_FIELDS : RECOVERY_FIELDS).filter((name) => isGiven(fields[name]));
  if (misplaced.length > 0) {
    throw badRequest(`parameters ${misplaced.join(',')} not applicable to seal type ${type}`);
  }
  const pgpKeys = (isAuto ? fields.recovery_pgp_keys : fields.pgp_keys) ?? [];
  if (isAuto && fields.recovery_shares < 1)
    throw badRequest('recovery configuration must specify a positive number of shares');
  if (isAuto && pgpKeys.length > 0 && pgpKeys.length !== fields.recovery_shares)
    throw badRequest('incorrect number of PGP keys for recovery');
  const preparedRootToken = fields.prepared_root_token;
  checkPreparedToken('prepared_root_token', preparedRootToken);
  if ((fields.prepared_shares?.length ?? 0) > SHARES_MAX)
    throw badRequest(`prepared_shares must have at most ${SHARES_MAX} shares`);
  const { shares, rootToken, strict } = await core.seal.initialize({
    shares: isAuto ? fields.recovery_shares : fields.secret_shares,
    threshold: isAuto ? fields.recovery_threshold : fields.secret_threshold,
    pgpKeys,
    rootTokenPgpKey: fields.root_token_pgp_key === '' ? undefined : fields.root_token_pgp_key,
    strict: fields.recovery_strict,
    preparedShares: fields.prepared_shares?.map(decodeShare),
    preparedRootToken,
    isGenerated: fields.generated_deployment,
    awaitsData: fields.awaiting_data ? firstUseOf(core) : undefined,
  });
  const [hex, base64] = [shares.map(toHex), shares.map(toBase64)];
  shares.forEach(wipe);
  const keys = isAuto
    ? { keys: [], keys_base64: [], recovery_keys: hex, recovery_keys_base64: base64 }
    : { keys: hex, keys_base64: base64 };
  return { bare: { ...keys, root_token: rootToken, ...(isAuto && { recovery_strict: strict }) } };
};

/** Clients send zeros and empty lists for what they leave out. */
function isGiven(value: number | boolean | readonly string[] | undefined): boolean {
  return typeof value === 'object' ? value.length > 0 : Boolean(value);
}

export const initRoute = systemRoute(sysInit, { read, update });
