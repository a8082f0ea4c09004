/**
 * revoke and revoke-with-key, and the revocation of a certificate whose lease ends. A serial number that this cluster has no
 * certificate for may belong to another cluster of a performance replication set (`isSplit` is true in one), or may have been
 * lost in a failover.
 */

import type { Endpoint } from '@holdfast/api';
import { pkiRevoke, pkiRevokeWithKey } from '@holdfast/api/endpoints/pki-revocation';
import { equalConstantTime } from '../../../base/bytes.ts';
import { badRequest } from '../../../base/refusal.ts';
import type { Certificate } from '../../../base/x509/certificate.ts';
import { type Context, type Handler, type Route, routes } from '../../../model/logical/context.ts';
import { type ExternalContext, withExternalCall } from '../../../model/logical/external-call.ts';
import type { Json, Response } from '../../../model/logical/request.ts';
import { isSplit } from '../../../model/mounts/split-view.ts';
import { mayLackWrites } from '../../../replication/lost-items.ts';
import { getCatalog, type Issuer, type PkiStorage } from './catalog.ts';
import { buildList } from './crl-build.ts';
import { type CrlStorage, crlConfig, currentHead, listSigners } from './crl-store.ts';
import { certificateIn, onlyBlock, parseSerial, serialHex } from './encoding.ts';
import { importedPair } from './import.ts';
import { recordUnknown, revokeLost } from './lost.ts';
import { revokeCertificate, signerOf } from './revocation.ts';
import type { Call } from './settings.ts';
import {
  CERTIFICATE_PREFIX,
  getCertificate,
  getRevocation,
  putCertificate,
  shownRevocation,
} from './stored.ts';
import { report, unifiedRevocations } from './unified.ts';

export const revokeRoutes: readonly Route[] = [
  ...routes(pkiRevoke, () => ({
    update: withBaseCrls(revoke),
  })),
  ...routes(pkiRevokeWithKey, () => ({ update: withBaseCrls(revokeWithKey) })),
];

/** Revokes the certificate of a lease. A lease may have been put back without its certificate. */
export async function revokeLeased(
  internal: Json,
  { write, readAll, env, epochs }: ExternalContext,
): Promise<void> {
  const serial = String(internal['serial']);
  const isStored = await write(async (view) => {
    const certificate = await getCertificate(view, serial);
    if (certificate !== undefined) await revokeCertificate({ view, env }, certificate);
    return certificate !== undefined;
  });
  if (isStored || !(await readAll((tx) => mayLackWrites({ tx, epochs }, 'lease')))) return;
  await write(async (view) => (await getRevocation(view, serial)) ?? recordUnknown({ view, env }, serial));
}

/** Wraps a handler so that the complete CRLs exist first: with auto_rebuild, a revocation belongs to the next delta CRL. */
function withBaseCrls<E extends Endpoint>(handle: (call: Context<E>) => Promise<Response>): Handler<E> {
  return withExternalCall<E, readonly Issuer[], unknown>({
    tryLocal: async (call) => ((await issuersLackingBaseCrl(call)).length === 0 ? handle(call) : undefined),
    prepare: issuersLackingBaseCrl,
    call: (issuers, external) =>
      Promise.all(issuers.map((issuer) => buildList(external, issuer, 'complete'))),
    handle,
  });
}

async function issuersLackingBaseCrl(storage: CrlStorage): Promise<readonly Issuer[]> {
  if (!(await crlConfig.get(storage.view)).auto_rebuild) return [];
  const signers = listSigners(await getCatalog(storage.view));
  const heads = await Promise.all(signers.map((issuer) => currentHead(storage, issuer, 'complete')));
  return signers.filter((_, at) => heads[at] === undefined);
}

async function revoke(call: Call<typeof pkiRevoke>): Promise<Response> {
  await reportPromptly(call);
  const serial = call.fields.certificate ? undefined : parseSerial(call.fields.serial_number ?? '');
  const absent =
    serial === undefined
      ? undefined
      : ((await revokeElsewhere(call, serial)) ?? (await revokeLost(call, serial)));
  return absent ?? revokeCertificate(call, await requestedCertificate(call));
}

/** Wakes the background job, so that it reports the revocation to the other clusters as soon as the request has committed. */
async function reportPromptly({
  view,
  mount,
  mounts,
}: Pick<Context, 'view' | 'mount' | 'mounts'>): Promise<void> {
  if (!isSplit(view)) return;
  const config = await crlConfig.get(view);
  if (config.unified_crl || config.cross_cluster_revocation) view.afterCommit(() => mounts.wakeJobs(mount));
}

/** Handles the serial number of a certificate that another cluster of the replication set may have issued. */
async function revokeElsewhere({ view, env }: PkiStorage, serial: string): Promise<Response | undefined> {
  if (!isSplit(view) || (await view.get(CERTIFICATE_PREFIX + serial)) !== undefined) return undefined;
  const config = await crlConfig.get(view);
  const [known] = config.unified_crl ? await unifiedRevocations(view, serial) : [];
  if (known !== undefined) return { data: { ...shownRevocation(known.time), state: 'revoked' } };
  if (!config.cross_cluster_revocation) return undefined;
  report(view, { kind: 'requested', serial, time: env.clock.now() });
  return {
    data: { state: 'pending' },
    warnings: [
      'This cluster does not have the certificate. The revocation is pending until the cluster that issued it receives the request. If no cluster has it, tidy_revocation_queue removes the request.',
    ],
  };
}

async function requestedCertificate(
  call: Call<typeof pkiRevoke | typeof pkiRevokeWithKey>,
): Promise<Certificate> {
  const { serial_number: serial, certificate } = call.fields;
  if (serial && certificate)
    throw badRequest('Must provide either the certificate or the serial to revoke; not both.');
  if (certificate) return storeSupplied(call, certificateIn(certificate));
  if (!serial) throw badRequest('The serial number or certificate to revoke must be provided.');
  const stored = await getCertificate(call.view, parseSerial(serial));
  if (stored !== undefined) return stored;
  const hint = isSplit(call.view)
    ? ' If another cluster issued it, revoke it there, or provide "certificate".'
    : '';
  throw badRequest(`certificate with serial ${serial} not found.${hint}`);
}

/**
 * Stores a certificate that a client supplied for revocation: one from a no_store role or an imported issuer, or one that a
 * failover lost.
 */
export async function storeSupplied(storage: PkiStorage, certificate: Certificate): Promise<Certificate> {
  const stored = await getCertificate(storage.view, serialHex(certificate.serial));
  if (stored !== undefined) {
    if (equalConstantTime(stored.message, certificate.message)) return stored;
    throw badRequest(
      "certificate with same serial but unequal value already present in this cluster's storage; refusing to revoke",
    );
  }
  if ((await signerOf(storage, certificate)) === undefined)
    throw badRequest(
      'unable to verify signature on presented cert from any present issuer in this mount; certificates from previous CAs will need to have their issuing CA and key re-imported if revocation is necessary',
    );
  putCertificate(storage.view, certificate.serial, certificate.der);
  return certificate;
}

async function revokeWithKey(call: Call<typeof pkiRevokeWithKey>): Promise<Response> {
  if (!call.fields.private_key)
    throw badRequest('Must have private key to revoke via the /revoke-with-key path.');
  const certificate = await requestedCertificate(call);
  const block = onlyBlock(call.fields.private_key, 'PRIVATE KEY');
  if (block === undefined) throw badRequest('provided key PEM block contained no data or failed to parse');
  const { publicKey } = await importedPair(call.env, block, 0);
  if (!equalConstantTime(publicKey, certificate.publicKey))
    throw badRequest("provided private key does not match certificate's public key");
  await reportPromptly(call);
  return revokeCertificate(call, certificate);
}
