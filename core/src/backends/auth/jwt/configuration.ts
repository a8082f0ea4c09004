/** auth/<mount>/config. A write contacts the issuer once, so that the operator learns of a wrong URL immediately. */

import { jwtConfig } from '@holdfast/api/endpoints/jwt';
import { statusForFailedCheck } from '../../../base/outage.ts';
import { redactedUrl } from '../../../base/outside.ts';
import { badRequest, Refusal } from '../../../base/refusal.ts';
import { type Context, route } from '../../../model/logical/context.ts';
import { type ExternalContext, withExternalCall } from '../../../model/logical/external-call.ts';
import { shownFields, withGiven } from '../../../model/logical/field-table.ts';
import { type Response, warned } from '../../../model/logical/request.ts';
import { reasonOf } from '../jose/fetch.ts';
import { checkKeySet } from '../jose/key-set.ts';
import { certificatesIn } from '../jose/pem.ts';
import { ALGORITHMS } from '../jose/signed-token.ts';
import { staticKeys } from '../jose/static-keys.ts';
import { CONFIG_FIELDS, type Config, getConfig, keySourceOf, putConfig } from './config.ts';
import { serviceAccountKey } from './directory/google-token.ts';
import { discoverNow } from './discovery.ts';
import { checkProvider, checkSwitches, providerWarnings, usesDirectory, workspaceOf } from './provider.ts';

type Call = Context<typeof jwtConfig>;

export const configRoute = route(jwtConfig, {
  read: async ({ view }) => {
    const config = await getConfig(view);
    return config === undefined ? {} : { data: shownFields(CONFIG_FIELDS, config) };
  },
  update: withExternalCall({ prepare: prepareWrite, call: checkIssuer, handle }),
});

async function prepareWrite(call: Call): Promise<Config> {
  const config = configOf(call.fields);
  check(config, call);
  return config;
}

async function checkIssuer(config: Config, external: ExternalContext): Promise<void> {
  const workspace = workspaceOf(config.providerConfig);
  if (workspace)
    await checkReachable('invalid provider_config', () => serviceAccountKey(external, workspace));
  const source = keySourceOf(external.instance, config);
  if (source.kind === 'static') return;
  if (source.kind === 'discovered') {
    await checkReachable('error checking oidc discovery URL', () => discoverNow(external, source.issuer));
    return;
  }
  await Promise.all(
    source.pages.map((page) =>
      checkReachable(`error checking jwks URL ${redactedUrl(page.url)}`, () => checkKeySet(external, page)),
    ),
  );
}

async function checkReachable(what: string, work: () => Promise<unknown>): Promise<void> {
  try {
    await work();
  } catch (failure) {
    const reason = reasonOf(failure);
    throw reason === undefined ? failure : new Refusal(statusForFailedCheck(failure), `${what}: ${reason}`);
  }
}

async function handle({ view, fields, isConversion }: Call): Promise<Response> {
  const before = await getConfig(view);
  const namespaceInState = fields.namespace_in_state ?? before?.namespaceInState ?? true;
  const config = { ...configOf(fields), namespaceInState };
  if (!isConversion) checkSwitches(config.providerConfig);
  putConfig(view, config);
  const losesClient = Boolean(before?.clientId) && fields.oidc_client_id === undefined;
  return warned([
    ...(losesClient
      ? [
          'oidc_client_id and oidc_client_secret were removed, which ends OIDC logins: a write replaces the whole configuration.',
        ]
      : []),
    ...providerWarnings(config.providerConfig, before?.providerConfig ?? {}),
  ]);
}

function configOf(fields: Call['fields']): Config {
  const config = withGiven(CONFIG_FIELDS, undefined, { fields });
  return { ...config, usesDirectory: usesDirectory(config.providerConfig) || undefined };
}

/** Throws Refusal 400 with Vault's message for incompatible settings. */
function check(config: Config, call: Call): void {
  const { discoveryUrl, publicKeys, jwksUrl, jwksPairs, clientId, clientSecret } = config;
  const keySources = [discoveryUrl !== '', publicKeys.length > 0, jwksUrl !== '', jwksPairs.length > 0];
  if (keySources.filter((given) => given).length !== 1) {
    throw badRequest(
      "exactly one of 'jwt_validation_pubkeys', 'jwks_url', 'jwks_pairs' or 'oidc_discovery_url' must be set",
    );
  }
  if ((clientId === '') !== (clientSecret === '')) {
    throw badRequest("both 'oidc_client_id' and 'oidc_client_secret' must be set for OIDC");
  }
  if (clientId !== '' && discoveryUrl === '') throw badRequest("'oidc_discovery_url' must be set for OIDC");
  checkPairs(config, call);
  if (staticKeys(call, publicKeys) === undefined) {
    throw badRequest('error parsing public key: data does not contain any valid public keys');
  }
  const unknown = config.algorithms.find((algorithm) => !ALGORITHMS.has(algorithm));
  if (unknown !== undefined) {
    throw badRequest(`invalid jwt_supported_algs: unsupported signing algorithm "${unknown}"`);
  }
  checkResponse(config);
  checkProvider(config.providerConfig);
}

function checkPairs({ jwksPairs, jwksCaPem, discoveryCaPem, boundIssuer }: Config, { instance }: Call): void {
  if (jwksPairs.length > 0 && jwksCaPem !== '') {
    throw badRequest("CA PEMs must be provided as part of the 'jwks_pairs' when using multiple JWKS URLs");
  }
  if (jwksPairs.length > 0 && boundIssuer !== '') {
    throw badRequest("Bound issuer is not supported for use with 'jwks_pairs'");
  }
  const pems = { oidc_discovery_ca_pem: discoveryCaPem, jwks_ca_pem: jwksCaPem };
  for (const [name, pem] of [
    ...Object.entries(pems),
    ...jwksPairs.map((pair) => ['jwks_ca_pem', pair.jwks_ca_pem] as const),
  ]) {
    if (pem.trim() !== '' && certificatesIn(instance, pem) === undefined) {
      throw badRequest(`error checking ${name}: could not parse CA PEM value successfully`);
    }
  }
}

function checkResponse({ responseTypes, responseMode }: Config): void {
  if (responseTypes.some((type) => type !== 'code' && type !== 'id_token')) {
    throw badRequest(
      `invalid response_types [${responseTypes.join(' ')}]. 'code' and 'id_token' are allowed`,
    );
  }
  if (responseMode !== '' && responseMode !== 'query' && responseMode !== 'form_post') {
    throw badRequest(`invalid response_mode: "${responseMode}"`);
  }
  if (responseMode !== 'form_post' && responseTypes.includes('id_token')) {
    throw badRequest('query response_mode may not be used with an id_token response_type');
  }
}
