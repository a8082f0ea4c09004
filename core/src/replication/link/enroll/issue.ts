/**
 * Issues the activation token of one secondary, in one of three forms: wrapped as a JWT, encrypted to the secondary's public key,
 * or as a rejoin token, which only a former member of the replication set can decrypt.
 */
import { toBase64, toHex } from '../../../base/bytes.ts';
import { badRequest } from '../../../base/refusal.ts';
import type { Json, Response } from '../../../model/logical/request.ts';
import { activationPayload, sealActivation } from './activation.ts';
import { shownAddress } from './address.ts';
import { createSecondaryLeaf } from './ca.ts';
import { loadCertificate, type StoredCertificate } from './credentials.ts';
import { parsePublicKey } from './public-key.ts';
import { checkSecondaryId, type EnrolledSecondary } from './registry.ts';
import { type SetKeys, sealRejoinToken, type TokenKind } from './rejoin-token.ts';
import { ENROLL_TEXT } from './texts.ts';

const TTL_MS_MAX: number = 30 * 86_400_000;

export type SecondaryTokenOptions = {
  readonly id: string;
  readonly ttlMs: number;
  readonly secondaryPublicKey: string;
  readonly isRejoin?: true;
};

/** The primary that issues the token. `authority` is its CA, and `server` the certificate of its cluster port. */
export type Issuer = {
  readonly kind: TokenKind;
  readonly setId: string;
  readonly authority: StoredCertificate;
  readonly server: StoredCertificate;
  /** The ID of the current root key. Undefined before the first rotation. */
  readonly rotation: string | undefined;
  readonly apiAddress: string;
  readonly clusterAddresses: readonly string[];
  /** The site's addresses, which are used when no `primary_cluster_addr` is configured. */
  readonly nodeAddresses: readonly string[];
  /** Stores the secondary in the request's transaction, so that it, the wrapping token and its response are one WAL entry. */
  enroll(secondary: EnrolledSecondary): Promise<void>;
};

/** Creates a certificate for the secondary, enrols it, and returns the response with its activation token. */
export async function issueActivation(
  keys: SetKeys,
  issuer: Issuer,
  options: SecondaryTokenOptions,
): Promise<Response> {
  const { env } = keys;
  checkSecondaryId(options.id);
  if (options.ttlMs < 1000 || options.ttlMs > TTL_MS_MAX) throw badRequest(ENROLL_TEXT.badTtl);
  const publicKey =
    options.secondaryPublicKey === '' ? undefined : parsePublicKey(options.secondaryPublicKey);
  const [address] = issuer.clusterAddresses;
  if (address === undefined) throw badRequest(ENROLL_TEXT.noClusterAddress);
  const authority = loadCertificate(issuer.authority);
  const client = await createSecondaryLeaf(env, authority, options.id);
  const now = env.clock.now();
  await issuer.enroll({
    id: options.id,
    pin: toHex(env.crypto.spkiFingerprint(client.certificate)),
    created: now,
    expires: now + options.ttlMs,
    usedBy: undefined,
    tokenRotation: issuer.rotation,
    packageKey: publicKey === undefined ? undefined : toBase64(publicKey),
  });
  const payload = activationPayload(env.crypto, {
    mode: issuer.kind.mode,
    id: options.id,
    setId: issuer.setId,
    clusterAddress: shownAddress(address),
    // A configured address is the only one, unless it is that of a node.
    nodeAddresses: issuer.nodeAddresses.includes(address) ? issuer.nodeAddresses.map(shownAddress) : [],
    apiAddress: issuer.apiAddress,
    authority: authority.certificate,
    server: loadCertificate(issuer.server).certificate,
    client,
  });
  const data: Json = publicKey ? { token: sealActivation(env.crypto, publicKey, payload) } : payload;
  if (options.isRejoin) return { data: { token: sealRejoinToken(keys, issuer.kind, data) } };
  return publicKey ? { data } : { data, wrap: { ttlMs: options.ttlMs, format: 'jwt' } };
}
