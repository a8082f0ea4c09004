/** Exports a jwt or oidc auth mount to Vault or OpenBao (the target). */
import { CONFIG, CONFIG_FIELDS, type Config, DISCOVERY_PATH } from '../../../backends/auth/jwt/config.ts';
import {
  hasInlineKey,
  isOn,
  switchesOf,
  usesDirectory,
  workspaceOf,
} from '../../../backends/auth/jwt/provider.ts';
import { ROLE_FIELDS, ROLES, type Role } from '../../../backends/auth/jwt/role.ts';
import { shownFields } from '../../../model/logical/field-table.ts';
import type { Json } from '../../../model/logical/request.ts';
import type { Exporter, ExportItem } from '../../contract/exporter.ts';
import { decisionsOf, fieldsOf, refused } from '../../contract/fields.ts';
import { Unconvertible } from '../../source/storage.ts';
import { entrySection } from '../entry-section.ts';
import { TWINS } from './jwt.ts';
import { rewritten, strictCertificates, strictPublicKeys } from './pem-export.ts';
import { fieldsWithToken } from './token-fields-export.ts';

const DEPTH = 'groups_recurse_max_depth';

export const jwtExporter: Exporter = {
  sections: () => [
    { keys: CONFIG, path: 'config', export: exportConfig, ifLeftOut: 'nothing' },
    entrySection({ keys: ROLES }, 'nothing', roleFields),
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
  const exported: Config = {
    ...config,
    discoveryUrl: issuerIn(config.discoveryUrl),
    discoveryCaPem: strictCertificates(config.discoveryCaPem),
    jwksUrl: config.jwksUrl.trim(),
    jwksCaPem: strictCertificates(config.jwksCaPem),
    publicKeys: strictPublicKeys(item.env, config.publicKeys),
    providerConfig: providerFields(item, config.providerConfig),
  };
  const fields = fieldsOf(exported, {
    ...decisionsOf(CONFIG_FIELDS),
    jwksPairs: isVault ? pairFields : refused('OpenBao has no jwks_pairs; use one mount for each jwks_url'),
    usesDirectory: { omitted: 'it follows from provider_config' },
  });
  item.put('config', fields);
  const given = { ...shownFields(CONFIG_FIELDS, config), provider_config: config.providerConfig };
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

async function roleFields(item: ExportItem): Promise<Json> {
  const role = item.json<Role>();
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
  const fields = await fieldsWithToken(item, role, TWINS, {
    ...decisionsOf(ROLE_FIELDS),
    groupsClaimOptional: { omitted: 'reported above' },
    leeways: (leeways) => fieldsOf(leeways, decisionsOf(ROLE_FIELDS.leeways)),
  });
  return { ...fields, ...(item.target.product === 'openbao' && { callback_mode: 'client' }) };
}
