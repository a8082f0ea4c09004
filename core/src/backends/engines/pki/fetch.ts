/** Reads and lists of certificates: those of issuers, and issued ones. */

import {
  pkiAuthority,
  pkiCertificate,
  pkiCertificateDetails,
  pkiCertificateMetadata,
  pkiCertificates,
  pkiDetails,
} from '@holdfast/api/endpoints/pki';
import { pkiIssuerCertificate } from '@holdfast/api/endpoints/pki-issuers';
import { displayTime } from '../../../base/as-migrated.ts';
import { type Bytes, EMPTY, toHex } from '../../../base/bytes.ts';
import { paceOf } from '../../../base/pace.ts';
import { badRequest, notFound } from '../../../base/refusal.ts';
import { rfc3339 } from '../../../base/time.ts';
import { type Certificate, readCertificate } from '../../../base/x509/certificate.ts';
import { publicKeyInfoOf } from '../../../base/x509/key-info.ts';
import { subjectOf } from '../../../base/x509/names.ts';
import { type Route, routes } from '../../../model/logical/context.ts';
import { type ExternalContext, withExternalCall } from '../../../model/logical/external-call.ts';
import { type ApiLevelContext, laterFields } from '../../../model/logical/later-fields.ts';
import { type Page, pageOf } from '../../../model/logical/page.ts';
import type { Json, Response } from '../../../model/logical/request.ts';
import { getJson } from '../../../storage/barrier/json-entry.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import { chainDers, chainOf, findIssuer, getCatalog, issuerCertificate, requireIssuer } from './catalog.ts';
import { hasUnified } from './crl-store.ts';
import {
  DER_CERTIFICATE,
  notModified,
  PEM_CERTIFICATES,
  parseSerial,
  pemOf,
  rawResponse,
  withColons,
} from './encoding.ts';
import { publicIssuer } from './issuers.ts';
import type { Call } from './settings.ts';
import {
  CERTIFICATE_PREFIX,
  getCertificate,
  getRevocation,
  issuerOfRevocation,
  keyPages,
  METADATA_PREFIX,
  REVOKED_PREFIX,
  shownRevocation,
} from './stored.ts';
import { listQueue, listUnifiedRevoked } from './unified-lists.ts';

/** The storage prefix that each LIST path reads. Any other path lists the revocations. */
const LISTED: Readonly<Record<string, string>> = {
  certs: CERTIFICATE_PREFIX,

  'cert-metadata': METADATA_PREFIX,
};

export const fetchRoutes: readonly Route[] = [
  ...routes(pkiAuthority, (path) => ({ read: (call) => readDefault(call, path) })),
  ...routes(pkiIssuerCertificate, (path) => ({ read: (call) => readIssuer(call, path) })),
  ...routes(pkiCertificate, (path) => ({ read: (call) => readIssued(call, path) })),
  ...routes(pkiDetails, () => ({ read: readDetails })),
  ...routes(pkiCertificateMetadata, () => ({ read: readMetadata })),
  ...routes(pkiCertificates, (path) => ({
    list: listing((external, page, clusterId) => listAt(path, external, page, clusterId)),
  })),
  ...routes(pkiCertificateDetails, () => ({ list: listing(details) })),
];

function rawCertificate(path: string, der: Bytes | undefined, end = ''): Response {
  return path.endsWith('/pem')
    ? rawResponse(PEM_CERTIFICATES, der ? pemOf(der) + end : '')
    : rawResponse(DER_CERTIFICATE, der ?? EMPTY);
}

async function readDefault(call: Call<typeof pkiAuthority>, path: string): Promise<Response> {
  const catalog = await getCatalog(call.view);
  const isJson = path === 'cert/ca' || path === 'cert/ca_chain';
  const isChain = path.endsWith('ca_chain');
  const issuer = isJson ? requireIssuer(catalog, 'default', '') : findIssuer(catalog);
  const known = issuer && notModified(call, catalog.changeTime);
  if (known) return known;
  const ders = issuer ? await chainDers(call.view, isChain ? chainOf(catalog, issuer) : [issuer]) : [];
  const certificate = ders.map((der) => pemOf(der)).join('\n');
  if (isJson)
    return {
      data: {
        certificate,
        ...shownAuthorityKey(call, ders[0] ?? EMPTY),
        ...shownRevocation(undefined),
        ...(isChain && { ca_chain: certificate }),
      },
    };
  return isChain ? rawResponse(DER_CERTIFICATE, certificate) : rawCertificate(path, ders[0]);
}

async function readIssuer(call: Call<typeof pkiIssuerCertificate>, path: string): Promise<Response> {
  const { view, fields } = call;
  const catalog = await getCatalog(view);
  const issuer = requireIssuer(catalog, fields.issuer_ref);
  return (
    notModified(call, catalog.changeTime) ??
    (path.endsWith('/json')
      ? { data: await publicIssuer(view, catalog, issuer) }
      : rawCertificate(path, (await issuerCertificate(view, issuer)).der, '\n'))
  );
}

async function readIssued(call: Call<typeof pkiCertificate>, path: string): Promise<Response> {
  const { view, fields } = call;
  const serial = parseSerial(fields.serial ?? '');
  if (serial === undefined) throw notFound();
  const der = await view.get(CERTIFICATE_PREFIX + serial);
  if (path.includes('/raw')) return rawCertificate(path, der);
  if (der === undefined) throw notFound();
  const revocation = await getRevocation(view, serial);
  const issuer = revocation && issuerOfRevocation(await getCatalog(view), revocation);
  return {
    data: {
      certificate: pemOf(der),
      ...shownAuthorityKey(call, der),
      ...shownRevocation(revocation?.time, revocation && displayTime(revocation, 'time')),
      ...(issuer && { issuer_id: issuer.id }),
    },
  };
}

function shownAuthorityKey(call: ApiLevelContext, der: Bytes): Json {
  const id = readCertificate(der)?.authorityKeyId ?? EMPTY;
  return id.length === 0 ? {} : laterFields(call, { authority_key_id: withColons(toHex(id)) });
}

async function readMetadata({ view, fields }: Call<typeof pkiCertificateMetadata>): Promise<Response> {
  const serial = parseSerial(fields.serial ?? '');
  const data = serial && (await getJson<Json>(view, METADATA_PREFIX + serial));
  if (!data) throw notFound();
  return { data };
}

async function listAt(path: string, external: ExternalContext, page: Page, clusterId: string): Promise<Json> {
  if (path === 'certs/unified-revoked' && (await external.read(hasUnified)))
    return listUnifiedRevoked(external, page, clusterId);
  if (path === 'certs/revocation-queue') return listQueue(external, page, clusterId);
  return { keys: await serials(external, LISTED[path] ?? REVOKED_PREFIX, page) };
}

function listing(list: (external: ExternalContext, page: Page, clusterId: string) => Promise<Json>) {
  return withExternalCall({
    prepare: async ({ fields, node }: Call<typeof pkiCertificates>) => ({
      page: pageOf({ ...fields, after: fields.after?.replace(/[:-]/g, '').toLowerCase() }),
      clusterId: node.slice(0, node.indexOf('/')),
    }),
    call: ({ page, clusterId }, external) => list(external, page, clusterId),
    handle: async (_, data) => ({ data }),
  });
}

async function serials(external: ExternalContext, prefix: string, page: Page): Promise<readonly string[]> {
  const found: string[] = [];

  for await (const keys of keyPages(external, prefix, page)) {
    if (external.signal.aborted) throw external.signal.reason;
    found.push(...keys.map((key) => withColons(key.slice(prefix.length))));
  }
  return found;
}

/** The maximum number of certificates in a detailed list. Each takes a read and 0.2 ms. */
const DETAILED_MAX = 10_000;

async function details(external: ExternalContext, page: Page): Promise<Json> {
  const keys = await serials(external, CERTIFICATE_PREFIX, {
    ...page,
    limit: Math.min(page.limit ?? Number.POSITIVE_INFINITY, DETAILED_MAX + 1),
  });
  if (keys.length > DETAILED_MAX)
    throw badRequest(
      `the mount has more than ${DETAILED_MAX} certificates; ask for pages with "limit" and "after"`,
    );
  const info: Record<string, Json | undefined> = {};
  const pace = paceOf(external.env);
  for (const serial of keys) {
    info[serial] = await external.read((view) => detailsOf(view, serial.replaceAll(':', '')));
    await pace();
  }
  return { keys: keys.filter((serial) => info[serial]), key_info: info };
}

async function detailsOf(view: ReadTx, serial: string): Promise<Json | undefined> {
  const certificate = await getCertificate(view, serial);
  return certificate && shownDetails(certificate, (await getRevocation(view, serial))?.time);
}

async function readDetails({ view, fields }: Call<typeof pkiDetails>): Promise<Response> {
  if (fields.serial === undefined) {
    const issuer = requireIssuer(await getCatalog(view), fields.issuer_ref, '');
    return { data: shownDetails(await issuerCertificate(view, issuer), issuer.revocationTime) };
  }
  const serial = parseSerial(fields.serial);
  const data = serial && (await detailsOf(view, serial));
  if (!data) throw notFound();
  return { data };
}

function shownDetails(certificate: Certificate, revocationTime: number | undefined): Json {
  const key = publicKeyInfoOf(certificate.publicKey);
  return {
    common_name: certificate.subjectNames.commonName,
    dns_names: certificate.alternativeNames.dnsNames,
    issuer: `CN=${subjectOf(certificate.issuer).commonName}`,
    key_type: key?.type,
    key_bits: key?.bits,
    not_before: rfc3339(certificate.notBefore),
    not_after: rfc3339(certificate.notAfter),
    ...shownRevocation(revocationTime),
  };
}
