/** Exports a jwt or oidc auth mount to Vault or OpenBao (the target). */
import { CONFIG, type Config, DISCOVERY_PATH } from '../../../backends/auth/jwt/config.ts';
import {
  hasInlineKey,
  isOn,
  switchesOf,
  usesDirectory,
  workspaceOf,
} from '../../../backends/auth/jwt/provider.ts';
import { ROLES, type Role } from '../../../backends/auth/jwt/role.ts';
import type { Json } from '../../../model/logical/request.ts';
import type { Exporter, ExportItem } from '../../contract/exporter.ts';
import { asDuration, fieldsOf, refused } from '../../contract/fields.ts';
import { Unconvertible } from '../../source/storage.ts';
import { TWINS } from './jwt.ts';
import { rewritten, strictCertificates, strictPublicKeys } from './pem-export.ts';
import { IN_TOKEN_FIELDS, storedTokenFields } from './token-fields-export.ts';

const DEPTH = 'groups_recurse_max_depth';

export const jwtExporter: Exporter = {
  sections: () => [
    { keys: CONFIG, path: () => 'config', export: exportConfig, ifLeftOut: 'nothing' },
    { keys: ROLES, path: (name) => `role/${name}`, export: exportRole, ifLeftOut: 'nothing' },
  ],
  async login({ target }, { metadata }) {
    const role = metadata['role']?.toLowerCase();
    if (!role) throw new Unconvertible('its metadata names no role');
    // Without the type, OpenBao falls back on a CEL role of that name.
    return { internal_data: { role, ...(target.product === 'openbao' && { role_type: 'native' }) } };
  },
};

async function exportConfig(item: ExportItem): Promise<void> {
  const config = item.json<Config>();
  const isVault = item.target.product === 'vault';
  const fields = fieldsOf(config, {
    discoveryUrl: (url) => ({ oidc_discovery_url: issuerIn(url) }),
    discoveryCaPem: (text) => ({ oidc_discovery_ca_pem: strictCertificates(text) }),
    clientId: 'oidc_client_id',
    clientSecret: 'oidc_client_secret',
    responseMode: 'oidc_response_mode',
    responseTypes: 'oidc_response_types',
    jwksUrl: (url) => ({ jwks_url: url.trim() }),
    jwksCaPem: (text) => ({ jwks_ca_pem: strictCertificates(text) }),
    jwksPairs: isVault ? pairFields : refused('OpenBao has no jwks_pairs; use one mount for each jwks_url'),
    publicKeys: (texts) => ({ jwt_validation_pubkeys: strictPublicKeys(item.env, texts) }),
    algorithms: 'jwt_supported_algs',
    boundIssuer: 'bound_issuer',
    defaultRole: 'default_role',
    providerConfig: (provider) => ({ provider_config: providerFields(item, provider) }),
    usesDirectory: { omitted: 'it follows from provider_config' },
    namespaceInState: 'namespace_in_state',
  });
  item.put('config', fields);
  const given = {
    oidc_discovery_url: config.discoveryUrl,
    oidc_discovery_ca_pem: config.discoveryCaPem,
    jwks_ca_pem: config.jwksCaPem,
    jwks_pairs: config.jwksPairs,
    jwt_validation_pubkeys: config.publicKeys,
    provider_config: config.providerConfig,
  };
  item.verify('config', { except: rewritten(given, fields) });
}

/** Returns the issuer's URL. Holdfast also accepts that of the discovery document. */
function issuerIn(given: string): string {
  const url = given.trim();
  return url.endsWith(DISCOVERY_PATH) ? url.slice(0, -DISCOVERY_PATH.length) : url;
}

function pairFields(pairs: Config['jwksPairs']): Json {
  const stored = pairs.map((pair) =>
    fieldsOf(pair, {
      jwks_url: (url) => ({ jwks_url: url.trim() }),
      jwks_ca_pem: (text) => ({ jwks_ca_pem: strictCertificates(text) }),
    }),
  );
  return { jwks_pairs: stored };
}

/** Normalizes the provider settings. Holdfast also accepts the switches and the depth as strings. */
function providerFields(item: ExportItem, provider: Json): Json {
  if (item.target.product === 'openbao' && provider['provider'] === 'azure' && usesDirectory(provider))
    throw new Unconvertible(
      'OpenBao has no fetch_groups for Azure, and would trust the groups in the token; remove it from provider_config',
    );
  const workspace = workspaceOf(provider);
  const usesServer = workspace !== undefined && !hasInlineKey(workspace);
  if (usesServer && item.isConfined)
    throw new Unconvertible(
      'the target would use its own Google credentials, which a namespace may not; put the key itself into gsuite_service_account',
    );
  if (usesServer)
    item.report(
      'note',
      'logins call Google Workspace, so the target needs the Google credentials that this cluster has',
    );
  const typed = new Map<string, unknown>(switchesOf(provider).map((name) => [name, isOn(provider, name)]));
  if (workspace !== undefined) typed.set(DEPTH, workspace.depthMax);
  return Object.fromEntries(
    Object.entries(provider).map(([name, value]) => [name, typed.get(name.toLowerCase()) ?? value]),
  );
}

async function exportRole(item: ExportItem): Promise<void> {
  const role = item.json<Role>();
  const path = `role/${item.name}`;
  if (role.groupsClaimOptional && role.groupsClaim !== '')
    item.report(
      'loss',
      'the target has no groups_claim_optional, and refuses logins without the groups claim',
    );
  if (
    Object.values(role.boundClaims ?? {})
      .flat()
      .some((value) => typeof value === 'number')
  )
    item.report('warning', 'the target lets 1.5 match a bound claim of 1, and matches no number in a list');
  item.put(path, {
    ...fieldsOf(role, {
      type: 'role_type',
      userClaim: 'user_claim',
      userClaimIsPointer: 'user_claim_json_pointer',
      groupsClaim: 'groups_claim',
      groupsClaimOptional: { omitted: 'reported above' },
      boundAudiences: 'bound_audiences',
      boundSubject: 'bound_subject',
      boundClaims: 'bound_claims',
      boundClaimsType: 'bound_claims_type',
      claimMappings: 'claim_mappings',
      leeways: (leeways) =>
        fieldsOf(leeways, {
          expirationMs: asDuration('expiration_leeway'),
          notBeforeMs: asDuration('not_before_leeway'),
          clockSkewMs: asDuration('clock_skew_leeway'),
        }),
      allowedRedirectUris: 'allowed_redirect_uris',
      oidcScopes: 'oidc_scopes',
      maxAgeMs: asDuration('max_age'),
      verboseLogging: 'verbose_oidc_logging',
      token: IN_TOKEN_FIELDS,
      oldNames: IN_TOKEN_FIELDS,
    }),
    ...(item.target.product === 'openbao' && { callback_mode: 'client' }),
    ...(await storedTokenFields(item, path, role, TWINS)),
  });
  item.verify(path);
}
