/** The OCSP responder. As in Vault, a serial number of a known issuer is good unless it was revoked. */

import { pkiOcspByGet, pkiOcspByPost } from '@holdfast/api/endpoints/pki-revocation';
import { type Bytes, EMPTY, fromBase64Lines, toBase64 } from '../../../base/bytes.ts';
import { dataBytes } from '../../../base/footprint.ts';
import { paceOf } from '../../../base/pace.ts';
import {
  matchesIssuer,
  readStatusRequest,
  type Status,
  type StatusQuery,
  signStatuses,
  statusResponse,
} from '../../../base/x509/responder.ts';
import { algorithmNamed } from '../../../base/x509/signature.ts';
import { type Context, type Route, routes } from '../../../model/logical/context.ts';
import type { Response } from '../../../model/logical/request.ts';
import { derive } from '../../../storage/barrier/derive.ts';
import type { DerivedKind } from '../../../storage/barrier/store.ts';
import { type Authority, authorityFor, canSign } from './authority.ts';
import {
  findIssuer,
  getCatalog,
  type Issuer,
  issuerCertificate,
  type PkiReadStorage,
  type PkiStorage,
} from './catalog.ts';
import { crlConfig, isUnifiedAt, periodMs } from './crl-store.ts';
import { rawResponse, serialHex } from './encoding.ts';
import { listedPrefixes, revokedIssuers } from './listed.ts';
import { listedEntry } from './stored.ts';

type Call = Pick<Context, 'tx' | 'view' | 'instance' | 'env'>;

/** The IDs of the issuers in the order of the catalog, by the hashes that a request names them with. */
type ByHashes = ReadonlyMap<string, readonly string[]>;

const BY_HASHES: DerivedKind<ByHashes> = { name: 'ocsp-issuers', bytesOf: dataBytes };

export const ocspRoutes: readonly Route[] = [
  ...routes(pkiOcspByPost, (path) => ({ update: (call) => respond(call, path, call.fields.req) })),
  ...routes(pkiOcspByGet, (path) => ({ read: (call) => respond(call, path, call.fields.req) })),
];

/** Vault's 2,048 bytes, in base64. */
const REQUEST_LENGTH_MAX = 2732;

function ocspResponse(status: number, der: Bytes): Response {
  return { ...rawResponse('application/ocsp-response', der), status };
}

async function respond(context: Call, path: string, encoded = ''): Promise<Response> {
  const { view, env } = context;
  const config = await crlConfig.get(view);
  if (config.ocsp_disable) return ocspResponse(401, statusResponse('unauthorized'));
  const request =
    encoded.length > REQUEST_LENGTH_MAX ? undefined : readStatusRequest(fromBase64Lines(encoded) ?? EMPTY);
  const first = request?.questions[0];
  if (!request || !first) return ocspResponse(400, statusResponse('malformed'));
  const issuer = await responderFor(context, first);
  if (issuer === undefined) return ocspResponse(401, statusResponse('unauthorized'));
  const authority = await authorityFor(context, issuer.id, 'ocsp-signing');
  const isUnified = await isUnifiedAt(view, path);
  const statuses = await Promise.all(
    request.questions.map((query) => statusOf(context, authority, query, isUnified)),
  );
  // Go's OCSP clients cannot check a signature with PSS.
  const algorithm = algorithmNamed(authority.algorithm.name.replace('PSS', '')) ?? authority.algorithm;
  return ocspResponse(
    200,
    await signStatuses(
      { ...authority, algorithm },
      request,
      statuses,
      env.clock.now(),
      periodMs(config.ocsp_expiry),
    ),
  );
}

/** Finds the issuer that responds. The default issuer responds "unknown" for certificates of other CAs. */
async function responderFor(
  call: Call,
  { hash, nameHash, keyHash }: StatusQuery,
): Promise<Issuer | undefined> {
  const { tx, view, instance, env } = call;
  const catalog = await getCatalog(view);
  const byHashes = await derive(tx, BY_HASHES, instance.prefix + hash, async (from) =>
    issuersByHashes({ view: await instance.view(from), env }, hash),
  );
  const matching = (byHashes.get(hashesKey(nameHash, keyHash)) ?? []).flatMap(
    (id) => findIssuer(catalog, id) ?? [],
  );
  return (matching.length > 0 ? matching : [findIssuer(catalog)]).find(
    (issuer) => issuer && canSign(catalog, issuer, 'ocsp-signing'),
  );
}

async function issuersByHashes({ view, env }: PkiReadStorage, hash: StatusQuery['hash']): Promise<ByHashes> {
  const found = new Map<string, string[]>();
  const pace = paceOf(env);
  for (const issuer of (await getCatalog(view)).issuers) {
    const { subject, keyBits } = await issuerCertificate(view, issuer);
    const key = hashesKey(env.crypto.digest(hash, subject), env.crypto.digest(hash, keyBits));
    found.getOrInsert(key, []).push(issuer.id);
    await pace();
  }
  return found;
}

function hashesKey(nameHash: Bytes, keyHash: Bytes): string {
  return `${toBase64(nameHash)} ${toBase64(keyHash)}`;
}

async function statusOf(
  { view, env }: PkiStorage,
  { issuer, certificate }: Authority,
  query: StatusQuery,
  isUnified: boolean,
): Promise<Status> {
  if (!matchesIssuer(env, query, certificate)) return 'unknown';
  for (const prefix of listedPrefixes(issuer, isUnified)) {
    const [key] = await view.scan(`${prefix}${serialHex(query.serial)}/`, 1);
    if (key !== undefined) return listedEntry(key).time;
  }
  return (await revokedIssuers(view, issuer)).find(({ serial }) => serial === query.serial)?.time ?? 'good';
}
