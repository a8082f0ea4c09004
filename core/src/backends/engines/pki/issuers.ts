/**
 * The endpoints that list, read, change, revoke and delete issuers, set the default one, and delete all issuers and keys (DELETE
 * root). The catalog is the storage entry that lists a mount's issuers and keys. A "list" in function names is a CRL.
 */

import {
  ISSUER_SETTINGS,
  pkiConfigIssuers,
  pkiIssuer,
  pkiIssuers,
  pkiReplaceRoot,
  pkiRevokeIssuer,
  pkiRoot,
} from '@holdfast/api/endpoints/pki-issuers';
import { displayTime, withTimeTexts } from '../../../base/as-migrated.ts';
import { badRequest } from '../../../base/refusal.ts';
import type { Certificate } from '../../../base/x509/certificate.ts';
import { publicKeyInfoOf } from '../../../base/x509/key-info.ts';
import { algorithmNamed } from '../../../base/x509/signature.ts';
import { type Route, routes } from '../../../model/logical/context.ts';
import { nothingEndedWarning } from '../../../model/logical/ended.ts';
import { defaultsOf } from '../../../model/logical/field-table.ts';
import { type ApiLevelContext, laterFields } from '../../../model/logical/later-fields.ts';
import { pageOf } from '../../../model/logical/page.ts';
import { isReset } from '../../../model/logical/patch.ts';
import type { Json, Response } from '../../../model/logical/request.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import {
  type Catalog,
  chainDers,
  chainOf,
  changeCatalog,
  checkAvailableName,
  findIssuer,
  getCatalog,
  ISSUER_USAGES,
  type Issuer,
  isRoot,
  issuerCertificate,
  keyOfIssuer,
  listById,
  type PkiStorage,
  requireIssuer,
} from './catalog.ts';
import { possibleUsages, removeIssuers, removeKeys, replaceIssuer } from './catalog-changes.ts';
import { missingListWarnings, outdateListsEverywhere } from './crl-store.ts';
import { pemOf, withColons } from './encoding.ts';
import { recordIssuerRevocation } from './revocation.ts';
import { referenceWarnings } from './role.ts';
import { type Call, warningsOf, withRequested } from './settings.ts';
import { getRevocation, shownRevocation } from './stored.ts';
import { checkUrls, hasUrls, templateWarning } from './urls.ts';

export const issuerRoutes: readonly Route[] = [
  ...routes(pkiIssuers, () => ({ list })),
  ...routes(pkiIssuer, () => ({ read, update: change, patch: change, delete: remove })),
  ...routes(pkiRevokeIssuer, () => ({ update: revoke })),
  ...routes(pkiConfigIssuers, () => ({
    read: async ({ view }) => ({ data: shownDefault(await getCatalog(view)) }),
    update: (call) => setDefault(call, 'default'),
  })),
  ...routes(pkiReplaceRoot, () => ({ update: (call) => setDefault(call, 'next') })),
  ...routes(pkiRoot, () => ({ delete: removeAll })),
];

async function list({ view, fields }: Call<typeof pkiIssuers>): Promise<Response> {
  const catalog = await getCatalog(view);
  return listById(catalog.issuers, pageOf(fields), (issuer) => ({
    issuer_name: issuer.name,
    is_default: issuer.id === catalog.defaultIssuer,
    serial_number: withColons(issuer.serial),
    key_id: keyOfIssuer(catalog, issuer)?.id ?? '',
  }));
}

/** Returns the issuer's fields that are readable without a token. */
export async function publicIssuer(view: ReadTx, catalog: Catalog, issuer: Issuer): Promise<Json> {
  const chain = (await chainDers(view, chainOf(catalog, issuer))).map((der) => `${pemOf(der)}\n`);
  return { issuer_id: issuer.id, issuer_name: issuer.name, certificate: chain[0], ca_chain: chain };
}

async function shown(
  call: ApiLevelContext & { readonly view: ReadTx },
  catalog: Catalog,
  issuer: Issuer,
): Promise<Json> {
  const { disable_name_checks, ...settings } = { ...defaultsOf(ISSUER_SETTINGS), ...issuer.settings };
  return {
    ...settings,
    ...laterFields(call, { disable_name_checks }, disable_name_checks),
    ...(await publicIssuer(call.view, catalog, issuer)),
    key_id: keyOfIssuer(catalog, issuer)?.id ?? '',
    manual_chain: settings.manual_chain.length === 0 ? null : settings.manual_chain,
    usage: settings.usage.join(),
    revoked: issuer.revocationTime !== undefined,
    ...(issuer.revocationTime !== undefined &&
      shownRevocation(issuer.revocationTime, displayTime(issuer, 'revocationTime'))),
  };
}

async function read(call: Call<typeof pkiIssuer>): Promise<Response> {
  const catalog = await getCatalog(call.view);
  return { data: await shown(call, catalog, requireIssuer(catalog, call.fields.issuer_ref)) };
}

async function change(call: Call<typeof pkiIssuer>): Promise<Response> {
  const { view, fields, request } = call;
  const catalog = await getCatalog(view);
  const old = requireIssuer(catalog, fields.issuer_ref);
  const certificate = await issuerCertificate(view, old);
  const before =
    request.operation === 'patch'
      ? { ...old.settings, issuer_name: old.name }
      : { ...defaultsOf(ISSUER_SETTINGS), usage: possibleUsages(certificate) };
  const { issuer_name, ...requested } = withRequested(ISSUER_SETTINGS, before, call);
  if (!ISSUER_SETTINGS.leaf_not_after_behavior.choices.includes(requested.leaf_not_after_behavior)) {
    throw badRequest(
      'Unknown value for field `leaf_not_after_behavior`. Possible values are `always_enforce_err`, `err`, `truncate`, and `permit`.',
    );
  }
  checkUrls(requested, requested.enable_aia_url_templating);
  const settings = {
    ...requested,
    usage: usagesOf(
      isReset(request, 'usage') ? possibleUsages(certificate) : requested.usage,
      old,
      certificate,
    ),
    manual_chain: manualChain(catalog, old, requested.manual_chain),
    revocation_signature_algorithm: algorithmName(requested.revocation_signature_algorithm, certificate),
  };
  const issuer = { ...old, name: checkAvailableName(catalog, 'issuer', issuer_name, old.id), settings };
  if (settings.revocation_signature_algorithm !== old.settings.revocation_signature_algorithm)
    outdateListsEverywhere(call);
  const changed = await replaceIssuer(call, issuer);
  return {
    data: await shown(call, changed, issuer),
    warnings: warningsOf(
      ...(old.settings.usage.includes('crl-signing') ? missingListWarnings(changed, [issuer]) : []),
      ...(issuer.name === old.name ? [] : await referenceWarnings(view, [old.name])),
      hasUrls(settings) && (await templateWarning(view, issuer)),
    ),
  };
}

function usagesOf(requested: readonly string[], issuer: Issuer, certificate: Certificate): readonly string[] {
  if (!requested.every((usage) => ISSUER_USAGES.some((known) => known === usage)))
    throw badRequest(
      `Unable to parse specified usages: [${requested.join(' ')}] - valid values are ${ISSUER_USAGES.join()}`,
    );
  if (issuer.revocationTime !== undefined && requested.includes('issuing-certificates'))
    throw badRequest(
      'This issuer was revoked; unable to modify its usage to include certificate signing again. Reissue this certificate (preferably with a new key) and modify that entry instead.',
    );
  if (!certificate.signsLists && requested.includes('crl-signing'))
    throw badRequest(
      "This issuer's underlying certificate lacks the CRLSign KeyUsage value; unable to set CRLSigningUsage on this issuer as a result.",
    );
  return ISSUER_USAGES.filter((usage) => usage === 'read-only' || requested.includes(usage));
}

function manualChain(catalog: Catalog, issuer: Issuer, references: readonly string[]): readonly string[] {
  const ids = references.map(
    (reference, at) => (at === 0 && reference === 'self' ? issuer : requireIssuer(catalog, reference, '')).id,
  );
  if (ids.length > 0 && ids[0] !== issuer.id)
    throw badRequest(
      `expected first cert in chain to be a self-reference, but was: ${references[0]}/${ids[0]}`,
    );
  return ids;
}

function algorithmName(requested: string, { publicKey }: Certificate): string {
  if (requested === '') return requested;
  const algorithm = algorithmNamed(requested);
  if (algorithm === undefined)
    throw badRequest(
      `Unknown signature algorithm value: ${requested} - valid values are like SHA256WithRSA, SHA384WithRSAPSS, ECDSAWithSHA512, Ed25519`,
    );
  const type = publicKeyInfoOf(publicKey)?.type ?? 'unknown';
  if (!algorithm.scheme.kind.startsWith(type))
    throw badRequest(`unable to use issuer of type ${type} to sign with ${algorithm.name}`);
  return algorithm.name;
}

async function remove(call: Call<typeof pkiIssuer>): Promise<Response> {
  const catalog = await getCatalog(call.view);
  const issuer = findIssuer(catalog, call.fields.issuer_ref);
  if (issuer === undefined) return { data: null, warnings: [nothingEndedWarning('issuer')] };
  await removeIssuers(call, [issuer]);
  const wasDefault = issuer.id === catalog.defaultIssuer;
  return {
    data: null,
    warnings: warningsOf(
      wasDefault &&
        `Deleted issuer ${issuer.id} (via issuer_ref ${call.fields.issuer_ref}); this was configured as the default issuer. Operations without an explicit issuer will not work until a new default is configured.`,
      ...(await referenceWarnings(call.view, [issuer.name, issuer.id, wasDefault ? 'default' : ''])),
    ),
  };
}

async function removeAll(call: PkiStorage): Promise<Response> {
  const { issuers, keys } = await getCatalog(call.view);
  await removeIssuers(call, issuers);
  await removeKeys(call, keys);
  return {
    status: 200,
    warnings: [
      'DELETE /root deletes all keys and issuers; prefer the new DELETE /key/:key_ref and DELETE /issuer/:issuer_ref for finer granularity, unless removal of all keys and issuers is desired.',
    ],
  };
}

async function revoke(call: Call<typeof pkiRevokeIssuer>): Promise<Response> {
  const { view, env } = call;
  const catalog = await getCatalog(view);
  const old = requireIssuer(catalog, call.fields.issuer_ref);
  if (old.revocationTime !== undefined) return { data: await shown(call, catalog, old) };
  const usage = old.settings.usage.filter((one) => one !== 'issuing-certificates');
  // An import may have stored the revocation of its certificate first.
  const earlier = await getRevocation(view, old.serial);
  const imported =
    earlier?.asMigrated && earlier.notAfter === (await issuerCertificate(view, old)).notAfter
      ? earlier
      : undefined;
  const issuer = withTimeTexts(
    { ...old, settings: { ...old.settings, usage }, revocationTime: imported?.time ?? env.clock.now() },
    { revocationTime: imported && displayTime(imported, 'time') },
  );
  const parent = catalog.issuers.find(({ id }) => id !== old.id && old.parents.includes(id));
  await recordIssuerRevocation(call, await issuerCertificate(view, old), parent, issuer.revocationTime);
  return {
    data: await shown(call, await replaceIssuer(call, issuer), issuer),
    warnings: warningsOf(
      isRoot(old) &&
        "This issuer is a self-signed (potentially root) certificate. This means it may not be considered revoked if there is not an external, cross-signed variant of this certificate. This issuer's serial number will not appear on its own CRL.",
      parent === undefined &&
        "This issuer lacks another parent issuer within the mount. This means it will not appear on any other CRLs and may not be considered revoked by clients. Consider adding this issuer to its issuer's CRL as well if it is not self-signed.",
      old.id === catalog.defaultIssuer &&
        'This issuer is currently configured as the default issuer for this mount; operations such as certificate issuance may not work until a new default issuer is selected.',
    ),
  };
}

function shownDefault({ defaultIssuer, followsLatest }: Catalog): Json {
  return { default: defaultIssuer, default_follows_latest_issuer: followsLatest };
}

async function setDefault(
  call: Call<typeof pkiConfigIssuers | typeof pkiReplaceRoot>,
  unnamed: string,
): Promise<Response> {
  const { view, fields, given } = call;
  const reference = fields.default || unnamed;
  if (reference === 'default')
    throw badRequest("Invalid issuer specification; must be non-empty and can't be 'default'.");
  const issuer = requireIssuer(await getCatalog(view), reference, 'Error resolving issuer reference: ');
  const catalog = await changeCatalog(call, {
    defaultIssuer: issuer.id,
    ...(given.has('default_follows_latest_issuer') && {
      followsLatest: fields.default_follows_latest_issuer,
    }),
  });
  return {
    data: shownDefault(catalog),
    warnings: warningsOf(
      !keyOfIssuer(catalog, issuer) &&
        'This selected default issuer has no key associated with it. Some operations like issuing certificates and signing CRLs will be unavailable with the requested default issuer until a key is imported or the default issuer is changed.',
    ),
  };
}
