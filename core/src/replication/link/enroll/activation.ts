/**
 * The activation token: what a secondary needs to find its primary and to prove who it is there. Two outer forms
 * carry one payload: a wrapping JWT that is unwrapped at the primary's API, and a box sealed to the secondary's
 * public key that needs no API call.
 */
import {
  type Bytes,
  fromBase64,
  fromBase64Lines,
  text,
  toBase64,
  toBase64Url,
  toHex,
  utf8,
} from '../../../base/bytes.ts';
import type { Certificate, Crypto, P521Jwk } from '../../../base/crypto.ts';
import { SECONDARY_ADDRESSES_MAX } from '../../../base/limits.ts';
import { badRequest } from '../../../base/refusal.ts';
import { isBox, openBox, sealTo } from '../../../base/sealed-box.ts';
import type { Json } from '../../../model/logical/request.ts';
import type { PrimaryLink } from '../primary-link.ts';
import { dialAddress } from './address.ts';
import { type KeyPair, storeCertificate, storeKeyPair } from './credentials.ts';
import { isRejoinToken } from './rejoin-token.ts';
import { ENROLL_TEXT } from './texts.ts';

/** Vault's fields; `primary_public_key` is the pin: SHA-256 of the primary's key info in hex. */
export type ActivationPayload = {
  readonly id: string;
  readonly cluster_id: string;
  readonly primary_cluster_addr: string;
  /** The addresses of all nodes, since another may be active when the token is used. Absent for a single address. */
  readonly primary_cluster_addrs?: readonly string[];
  readonly ca_cert: string;
  readonly client_cert: string;
  readonly client_key: { readonly type: 'p521'; readonly d: string; readonly x: string; readonly y: string };
  readonly primary_public_key: string;
  readonly primary_api_addr: string;
  /** The kind of replication that the token is for. */
  readonly mode: string;
};

export function activationPayload(
  crypto: Crypto,
  facts: {
    readonly mode: string;
    readonly id: string;
    readonly setId: string;
    readonly clusterAddress: string;
    readonly nodeAddresses?: readonly string[];
    readonly apiAddress: string;
    readonly authority: Bytes;
    readonly server: Bytes;
    readonly client: Certificate;
  },
): ActivationPayload {
  const key = crypto.p521FromPkcs8(facts.client.privateKey);
  return {
    id: facts.id,
    cluster_id: facts.setId,
    primary_cluster_addr: facts.clusterAddress,
    ...((facts.nodeAddresses?.length ?? 0) > 1 && { primary_cluster_addrs: facts.nodeAddresses }),
    ca_cert: toBase64(facts.authority),
    client_cert: toBase64(facts.client.certificate),
    client_key: { type: 'p521', d: key.d ?? '', x: key.x, y: key.y },
    primary_public_key: toHex(crypto.spkiFingerprint(facts.server)),
    primary_api_addr: facts.apiAddress,
    mode: facts.mode,
  };
}

/**
 * Returns the replication set's ID, and the addresses and credentials for connecting to the primary (the link), from a payload.
 * The primary will encrypt root keys to `pair`. Refusal 400 when the payload is invalid.
 */
export function linkOfPayload(
  crypto: Crypto,
  payload: Json,
  pair: KeyPair,
): { readonly setId: string; readonly link: PrimaryLink } {
  const field = (name: string): string => {
    const value = payload[name];
    if (typeof value !== 'string' || value === '') throw badRequest(ENROLL_TEXT.badToken);
    return value;
  };
  const der = (name: string): Bytes => {
    const bytes = fromBase64(field(name));
    if (bytes === undefined || bytes.length === 0) throw badRequest(ENROLL_TEXT.badToken);
    return bytes;
  };
  const address = dialAddress(field('primary_cluster_addr'));
  if (address === undefined) throw badRequest(ENROLL_TEXT.badToken);
  const nodes: unknown = payload['primary_cluster_addrs'];
  const known = Array.isArray(nodes) ? nodes.slice(0, SECONDARY_ADDRESSES_MAX) : [];
  const api = payload['primary_api_addr'];
  return {
    setId: field('cluster_id'),
    link: {
      secondaryId: field('id'),
      primaryAddress: address,
      knownAddresses: known.flatMap((node) => (typeof node === 'string' && dialAddress(node)) || []),
      primaryClusterId: '',
      primaryApiAddress: typeof api === 'string' ? api : '',
      authority: toBase64(der('ca_cert')),
      primaryPin: field('primary_public_key'),
      identity: storeCertificate({
        certificate: der('client_cert'),
        privateKey: clientKey(crypto, payload['client_key']),
      }),
      packageKey: storeKeyPair(pair),
    },
  };
}

function clientKey(crypto: Crypto, value: unknown): Bytes {
  const key = value as Partial<P521Jwk> | null | undefined;
  if (typeof key?.d !== 'string' || typeof key.x !== 'string' || typeof key.y !== 'string') {
    throw badRequest(ENROLL_TEXT.badToken);
  }
  try {
    return crypto.p521ToPkcs8({ d: key.d, x: key.x, y: key.y });
  } catch {
    throw badRequest(ENROLL_TEXT.badToken);
  }
}

/** Encrypts the payload to `publicKey`. The result is base64url without dots, so that it cannot be mistaken for a JWT. */
export function sealActivation(crypto: Crypto, publicKey: Bytes, payload: ActivationPayload): string {
  return toBase64Url(sealTo(crypto, publicKey, 'activation', utf8(JSON.stringify(payload))));
}

/**
 * Opens the sealed form; undefined when it was made for another key than `pair`, the one this cluster holds, if any.
 * Refusal 400 when the token does not have this form.
 */
export function openActivation(
  crypto: Crypto,
  pair: { readonly publicKey: Bytes; readonly privateKey: Bytes } | undefined,
  token: string,
): Json | undefined {
  const box = fromBase64Lines(token);
  if (box === undefined || !isBox(box)) throw badRequest(ENROLL_TEXT.badToken);
  const plain = pair && openBox(crypto, pair, 'activation', box);
  return plain === undefined ? undefined : (JSON.parse(text(plain)) as Json);
}

/** Whether a token has the outer shape of a JWT. */
export function isJwt(token: string): boolean {
  return token.trim().split('.').length === 3 && !isRejoinToken(token);
}

/**
 * The claim `addr` of a wrapping JWT, '' when it has none. The signature is checked by the primary that issued the token, when it
 * is unwrapped there; here it only gives the address. Refusal 400 when it is not a JWT.
 */
export function addressOfJwt(token: string): string {
  const middle = fromBase64(token.trim().split('.')[1] ?? '');
  try {
    const claims: unknown = middle === undefined ? undefined : JSON.parse(text(middle));
    if (typeof claims === 'object' && claims !== null) {
      const address: unknown = (claims as { readonly addr?: unknown }).addr;
      return typeof address === 'string' ? address : '';
    }
  } catch {
    // Falls through: not JSON, so not a token.
  }
  throw badRequest(ENROLL_TEXT.badToken);
}
