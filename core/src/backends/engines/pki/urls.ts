/** config/urls and config/cluster: where certificates say that their issuer, CRL and OCSP responder are. */

import type { URL_FIELDS } from '@holdfast/api/endpoints/pki-fields';
import {
  CLUSTER_SETTINGS,
  pkiConfigCluster,
  pkiConfigUrls,
  URL_SETTINGS,
} from '@holdfast/api/endpoints/pki-issuers';
import type { Profile } from '../../../base/certificate-profile.ts';
import { badRequest, Refusal } from '../../../base/refusal.ts';
import { type Route, routes } from '../../../model/logical/context.ts';
import type { Json, Response } from '../../../model/logical/request.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import { getCatalog, type Issuer } from './catalog.ts';
import { type Call, configAt, type Settings, warningsOf } from './settings.ts';

export const urlConfig = configAt('config/urls', URL_SETTINGS);
export const clusterConfig = configAt('config/cluster', CLUSTER_SETTINGS);

export const urlRoutes: readonly Route[] = [
  ...routes(pkiConfigUrls, () => ({ read: urlConfig.read, update: setUrls })),
  ...routes(pkiConfigCluster, () => ({ read: clusterConfig.read, update: setCluster })),
];

export const NO_URLS =
  "This mount hasn't configured any authority information access (AIA) fields; this may make it harder for systems to find missing certificates in the chain or to validate revocation status of certificates. Consider updating /config/urls or the newly generated issuer with this information.";

/** The configured URLs by kind. A stored entry may predate a kind, and lack it. */
type Urls = Partial<Settings<typeof URL_FIELDS>>;

const KINDS = [
  'issuing_certificates',
  'crl_distribution_points',
  'delta_crl_distribution_points',
  'ocsp_servers',
] as const;
const TEMPLATES = /\{\{(issuer_id|cluster_path|cluster_aia_path)\}\}/g;
const URL_LENGTH_MAX = 2083;
/** What the templates of all URLs may add to a certificate. */
const FILLED_LENGTH_MAX = 64 * 1024;

export function hasUrls(urls: Urls): boolean {
  return KINDS.some((kind) => urls[kind]?.length);
}

/** Vault also accepts a host without a scheme. */
function isUrl(url: string): boolean {
  return url.length <= URL_LENGTH_MAX && /^(?:[a-z][a-z0-9+]*:\/\/|[\w-]+[.:])[!-z|~]+$/i.test(url);
}

export function checkUrls(urls: Urls, isTemplate: boolean): void {
  for (const kind of KINDS) {
    const sample = (url: string) => (isTemplate ? url.replace(TEMPLATES, 'http://host') : url);
    const wrong = urls[kind]?.find((url) => !isUrl(sample(url)));
    if (wrong !== undefined)
      throw badRequest(`invalid URL found in Authority Information Access (AIA) parameter ${kind}: ${wrong}`);
  }
}

/**
 * Returns the profile with the configured URLs, empty if there are none. A root being generated has no issuer yet, and omits URLs
 * that need an issuer ID.
 */
export async function urlProfile(view: ReadTx, issuer: Issuer | undefined): Promise<Profile> {
  const own = issuer?.settings;
  const urls: Urls & { readonly enable_templating: boolean } =
    own && hasUrls(own)
      ? { ...own, enable_templating: own.enable_aia_url_templating }
      : await urlConfig.get(view);
  if (!hasUrls(urls)) return {};
  if (issuer === undefined && KINDS.some((kind) => urls[kind]?.join().includes('{{issuer_id}}'))) return {};
  const cluster = urls.enable_templating ? await clusterConfig.get(view) : undefined;
  const values: Json = {
    issuer_id: issuer?.id,
    cluster_path: cluster?.path,
    cluster_aia_path: cluster?.aia_path,
  };
  let added = 0;
  const filled = (url: string) =>
    url.replace(TEMPLATES, (_, name: string) => {
      added += String(values[name]).length;
      if (added > FILLED_LENGTH_MAX)
        throw badRequest(`the templates of the AIA URLs produce more than ${FILLED_LENGTH_MAX} characters`);
      if (values[name]) return String(values[name]);
      throw badRequest(
        `unable to template AIA URLs as we lack local cluster address information (${name.replace('cluster_', '')})`,
      );
    });
  return {
    issuingCertificates: urls.issuing_certificates?.map(filled) ?? [],
    distributionPoints: urls.crl_distribution_points?.map(filled) ?? [],
    deltaDistributionPoints: urls.delta_crl_distribution_points?.map(filled) ?? [],
    ocspServers: urls.ocsp_servers?.map(filled) ?? [],
  };
}

/** Returns a warning if the URL templates cannot be filled for the issuer. */
export async function templateWarning(view: ReadTx, issuer: Issuer | undefined): Promise<string | false> {
  try {
    if (issuer !== undefined) await urlProfile(view, issuer);
    return false;
  } catch (failure) {
    if (!(failure instanceof Refusal)) throw failure;
    return `issuance may fail: ${failure.message}\n\nConsider setting the cluster-local address if it is not already set.`;
  }
}

async function setUrls(call: Call<typeof pkiConfigUrls>): Promise<Response> {
  const urls = await urlConfig.change(call);
  checkUrls(urls, urls.enable_templating);
  const user = (await getCatalog(call.view)).issuers.find(({ settings }) => !hasUrls(settings));
  return { data: urls, warnings: warningsOf(await templateWarning(call.view, user)) };
}

async function setCluster(call: Call<typeof pkiConfigCluster>): Promise<Response> {
  const cluster = await clusterConfig.change(call);
  for (const [name, url] of Object.entries(cluster)) {
    if (url !== '' && !isUrl(url)) throw badRequest(`invalid, non-URL ${name} given to cluster: ${url}`);
  }
  return { data: cluster };
}
