/**
 * config/crl, crl/rotate, and every path that serves a CRL ("list"). A read builds a new CRL if the stored one is out of date. A
 * unified CRL covers all clusters of a performance replication set.
 */

import { ISSUER_PATH } from '@holdfast/api/endpoints/pki-fields';
import { pkiConfigCrl, pkiCrl, pkiRotateCrl } from '@holdfast/api/endpoints/pki-revocation';
import { type Bytes, concatInSteps, EMPTY, toBase64, utf8 } from '../../../base/bytes.ts';
import type { Env } from '../../../base/env.ts';
import { paceOf, runPaced, type Steps } from '../../../base/pace.ts';
import { badRequest, Refusal } from '../../../base/refusal.ts';
import { goDuration, parseDuration } from '../../../base/time.ts';
import { type Route, routes } from '../../../model/logical/context.ts';
import { withExternalCall } from '../../../model/logical/external-call.ts';
import type { Response } from '../../../model/logical/request.ts';
import { isWritable } from '../../../model/mounts/layout.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import { canSign } from './authority.ts';
import { authorityOf, findIssuer, getCatalog, type Issuer, requireIssuer } from './catalog.ts';
import { buildList } from './crl-build.ts';
import {
  crlConfig,
  currentList,
  hasUnified,
  isUnifiedAt,
  type ListKind,
  listSigners,
  missingListWarnings,
  outdateListsEverywhere,
  periodMs,
  type SignedList,
} from './crl-store.ts';
import { notModified, rawResponse } from './encoding.ts';
import { type Call, warningsOf } from './settings.ts';
import { shownRevocation } from './stored.ts';

export const crlRoutes: readonly Route[] = [
  ...routes(pkiConfigCrl, () => ({ read: crlConfig.read, update: configure })),
  ...routes(pkiCrl, (path) => ({ read: readHandler(path) })),
  ...routes(pkiRotateCrl, (path) => ({ read: rotateHandler(extentAt(path)) })),
];

type ListCall = Call<typeof pkiCrl>;

type Extent = 'complete' | 'delta';

function extentAt(path: string): Extent {
  return path.includes('delta') ? 'delta' : 'complete';
}

async function kindAt(view: ReadTx, path: string): Promise<ListKind> {
  return (await isUnifiedAt(view, path)) ? `unified-${extentAt(path)}` : extentAt(path);
}

/** Returns the issuer that signs the CRL at `path`, or undefined if the path responds with no content. */
async function signerAt({ view, fields }: ListCall, path: string): Promise<Issuer | undefined> {
  const catalog = await getCatalog(view);
  const issuer = /^(?:issuer|cert)\//.test(path)
    ? requireIssuer(catalog, fields.issuer_ref)
    : findIssuer(catalog);
  const signer =
    issuer &&
    catalog.issuers.findLast(
      (one) => authorityOf(one) === authorityOf(issuer) && canSign(catalog, one, 'crl-signing'),
    );
  if (signer === undefined && path.startsWith(ISSUER_PATH))
    throw new Refusal(
      404,
      `unable to find CRL for issuer: id:${issuer?.id}/ref:${fields.issuer_ref}; it needs its key and the usage crl-signing`,
    );
  return signer;
}

function readHandler(path: string) {
  return withExternalCall({
    async tryLocal(call: ListCall) {
      const issuer = await signerAt(call, path);
      const list = issuer && (await currentList(call, issuer, await kindAt(call.view, path)));
      return issuer && !list ? undefined : respond(call, path, list);
    },
    prepare: async (call: ListCall) => ({
      issuer: await signerAt(call, path),
      kind: await kindAt(call.view, path),
    }),
    call: async ({ issuer, kind }, external) => ({
      list: issuer && (await buildList(external, issuer, kind)),
    }),
    handle: (call, { list }) => respond(call, path, list),
  });
}

async function respond(call: ListCall, path: string, list: SignedList | undefined): Promise<Response> {
  const known =
    list && notModified(call, Math.max(list.head.thisUpdate, (await getCatalog(call.view)).changeTime));
  if (known) return known;
  const isOfIssuer = path.startsWith(ISSUER_PATH);
  const end = isOfIssuer ? '\n' : '';
  const inPem = async () => (list ? (await listPem(call.env, list.der)) + end : '');
  if (path.endsWith('/pem'))
    return rawResponse(
      'application/x-pem-file',
      list ? await runPaced(pemBytes(list.der, end), paceOf(call.env)) : EMPTY,
    );
  if (path.startsWith('cert/'))
    return { data: { certificate: await inPem(), ...shownRevocation(undefined) } };
  return isOfIssuer && !path.endsWith('/der')
    ? { data: { crl: await inPem() } }
    : rawResponse('application/pkix-crl', list?.der ?? EMPTY);
}

/** The DER bytes that are encoded in one step: 1,024 whole lines of PEM. */
const PEM_STEP_BYTES: number = 48 * 1024;

/** Like `pemOf`, but paced for many megabytes. */
export async function listPem(env: Env, der: Bytes): Promise<string> {
  const pace = paceOf(env);
  let whole = '';
  for (const part of pemParts(der)) {
    whole += part;
    await pace();
  }
  return whole;
}

/** Encodes in steps. Converting a string of megabytes to bytes would take one long step. */
function* pemBytes(der: Bytes, end: string): Steps<Bytes> {
  const parts: Bytes[] = [];
  for (const part of pemParts(der)) {
    parts.push(utf8(part));
    yield;
  }
  return yield* concatInSteps([...parts, utf8(end)]);
}

function* pemParts(der: Bytes): Generator<string> {
  yield '-----BEGIN X509 CRL-----\n';
  for (let at = 0; at < der.length; at += PEM_STEP_BYTES) {
    yield toBase64(der.subarray(at, at + PEM_STEP_BYTES)).replace(/.{1,64}/g, '$&\n');
  }
  yield '-----END X509 CRL-----';
}

/**
 * Builds the crl/rotate handler. On the performance primary it makes all clusters rebuild their unified CRLs, as Vault's primary
 * rebuilds them for all.
 */
function rotateHandler(extent: Extent) {
  return withExternalCall({
    prepare: async ({ view, tx, mount }: Call<typeof pkiRotateCrl>) => ({
      issuers: listSigners(await getCatalog(view)),
      isOn: extent === 'complete' || (await crlConfig.get(view)).enable_delta,
      unified: (await hasUnified(view)) && ((await isWritable(tx, mount)) ? 'everywhere' : 'here'),
    }),
    async call({ issuers, isOn, unified }, external) {
      if (unified === 'everywhere' && extent === 'complete')
        await external.write(async (view) => outdateListsEverywhere({ view, env: external.env }));
      for (const issuer of isOn ? issuers : []) {
        await buildList(external, issuer, extent, true);
        if (unified) await buildList(external, issuer, `unified-${extent}`, true);
      }
      return warningsOf(
        !isOn && 'requested rebuild of delta CRL when delta CRL is not enabled; this is a no-op',
      );
    },
    async handle({ view }, warnings) {
      const catalog = await getCatalog(view);
      return {
        data: { success: true },
        warnings: [...warnings, ...missingListWarnings(catalog, catalog.issuers)],
      };
    },
  });
}

async function configure(call: Call<typeof pkiConfigCrl>): Promise<Response> {
  const config = await crlConfig.change(call);
  for (const name of [
    'expiry',
    'ocsp_expiry',
    'auto_rebuild_grace_period',
    'delta_rebuild_interval',
  ] as const) {
    const ms = parseDuration(config[name]);
    if (ms === undefined)
      throw badRequest(
        `given ${name} could not be decoded: time: invalid duration ${JSON.stringify(config[name])}`,
      );
    if (ms < 0) throw badRequest(`${name} must be greater than or equal to 0 got: ${goDuration(ms)}`);
  }
  const {
    expiry,
    auto_rebuild: isAutomatic,
    auto_rebuild_grace_period: grace,
    delta_rebuild_interval: interval,
  } = config;
  const [fault] = warningsOf(
    config.max_crl_entries < -1 && 'max_crl_entries must be -1 or greater',
    config.unified_crl_on_existing_paths &&
      !config.unified_crl &&
      'unified_crl_on_existing_paths cannot be enabled if unified_crl is disabled',
    isAutomatic &&
      periodMs(grace) >= periodMs(expiry) &&
      `CRL auto-rebuilding grace period (${grace}) must be strictly shorter than CRL expiry (${expiry}) value when auto-rebuilding of CRLs is enabled`,
    config.enable_delta &&
      periodMs(interval) >= periodMs(expiry) &&
      `CRL delta rebuild window (${interval}) must be strictly shorter than CRL expiry (${expiry}) value when delta CRLs are enabled`,
    config.enable_delta &&
      !isAutomatic &&
      'Delta CRLs cannot be enabled when auto rebuilding is disabled as the complete CRL is always regenerated!',
  );
  if (fault !== undefined) throw badRequest(fault);
  outdateListsEverywhere(call);
  return { data: config };
}
