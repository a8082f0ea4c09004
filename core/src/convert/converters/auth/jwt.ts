/** Converts a jwt or oidc auth mount from Vault or OpenBao. The issuer is not contacted until the first login. */

import { jwtRole } from '@holdfast/api/endpoints/jwt';
import { firstKeys } from '@holdfast/api/import-ignored';
import { importedSettings, NEEDS_OID, NO_CEL } from '@holdfast/api/import-rule';
import { getConfig } from '../../../backends/auth/jwt/config.ts';
import { hasInlineKey, usesDirectory, workspaceOf } from '../../../backends/auth/jwt/provider.ts';
import { getRole, putRole, ROLE_FIELDS } from '../../../backends/auth/jwt/role.ts';
import type { Converter, Item } from '../../contract/converter.ts';
import { entryOf } from '../../contract/fields.ts';
import { Unconvertible } from '../../source/storage.ts';
import { tokenSettings } from './token-fields.ts';

/** The stored names of the deprecated token fields. */
export const TWINS = {
  policies: 'policies',
  num_uses: 'num_uses',
  ttl: 'ttl',
  max_ttl: 'max_ttl',
  period: 'period',
  bound_cidrs: 'bound_cidrs',
};

/** Settings of OpenBao's roles that Holdfast lacks. */
const LACKING = ['callback_mode', 'oauth2_metadata', 'token_policies_template_claims'];

export const jwtConverter: Converter = {
  sections: () => [
    { entries: 'config', path: 'config', convert: convertConfig },
    { entries: 'role/', path: 'role/', convert: convertRole },
    { entries: 'cel/role/', path: 'cel/role/', convert: () => Promise.reject(new Unconvertible(NO_CEL)) },
  ],
  async login({ view }, { internal, metadata }) {
    // Holdfast renews by the role in the metadata, which a CEL program or an old claim mapping chose freely.
    const [name, type, shown] = [internal.text('role'), internal.text('role_type'), metadata['role'] ?? ''];
    const isOwn = type !== 'cel' && shown.toLowerCase() === name.toLowerCase();
    if (!isOwn && shown !== '' && (await getRole(view, shown.toLowerCase())) !== undefined)
      throw new Unconvertible('its metadata names another role than the one that issued it');
    return undefined;
  },
};

/**
 * Converts the configuration through its write handler. The last argument of `item.write` replaces the handler's call to the
 * issuer.
 */
async function convertConfig(item: Item): Promise<void> {
  const stored = item.stored();
  const body = {
    namespace_in_state: stored.flag('namespace_in_state'),
    jwt_validation_pubkeys: firstKeys(
      'jwt_validation_pubkeys',
      stored.texts('jwt_validation_pubkeys'),
      (text) => item.note('config', text),
    ),
    ...stored.rest(),
  };
  await item.write('config', body, () => undefined);
  const provider = (await getConfig(item.view))?.providerConfig ?? {};
  if (provider['provider'] === 'azure' && usesDirectory(provider)) item.note('config', NEEDS_OID);
  const workspace = workspaceOf(provider);
  if (workspace === undefined || hasInlineKey(workspace)) return;
  const needed =
    workspace.serviceAccount === ''
      ? 'Application Default Credentials'
      : 'the key file that gsuite_service_account names';
  const setting = item.mount.namespace === undefined ? '' : ', and allow_server_credentials_in_namespaces';
  item.note('config', `logins call Google Workspace, so every node needs ${needed}${setting}`);
}

/** Stores a role directly. A write's checks depend on the mount's current TTL, and are stricter than those of older versions. */
async function convertRole(item: Item): Promise<void> {
  // Both only apply to the callback modes that are refused.
  const stored = item.stored().ignore('poll_interval', 'oidc_disable_confirmation');
  const { refusal, notes } = importedSettings(
    jwtRole,
    LACKING.map((name) => [name, stored.raw(name)] as const),
  );
  if (refusal !== undefined) throw new Unconvertible(refusal);
  for (const note of notes) item.note(`role/${item.name}`, note);
  const role = entryOf(ROLE_FIELDS, stored, {
    type: stored.choice('role_type', ['jwt', 'oidc']),
    boundClaimsType: stored.choice('bound_claims_type', ['string', 'glob']),
  });
  putRole(item.view, item.name, { ...role, ...tokenSettings(stored, TWINS) });
}
