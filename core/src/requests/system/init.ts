import { sysInit } from '@holdfast/api/endpoints/sys-seal';
import { toBase64, toHex, wipe } from '../../base/bytes.ts';
import { badRequest } from '../../base/refusal.ts';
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
  return { bare: { initialized } };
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
  const { shares, rootToken, strict } = await core.seal.initialize({
    shares: isAuto ? fields.recovery_shares : fields.secret_shares,
    threshold: isAuto ? fields.recovery_threshold : fields.secret_threshold,
    pgpKeys,
    rootTokenPgpKey: fields.root_token_pgp_key === '' ? undefined : fields.root_token_pgp_key,
    strict: fields.recovery_strict,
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
