/** Converts a kubernetes auth mount from Vault or OpenBao. */
import { firstKeys } from '@holdfast/api/import-ignored';
import { CONFIG_FIELDS } from '../../../backends/auth/kubernetes/config.ts';
import { labelsOf } from '../../../backends/auth/kubernetes/namespace-selector.ts';
import { putRole, ROLE_FIELDS } from '../../../backends/auth/kubernetes/role.ts';
import type { Converter, Item } from '../../contract/converter.ts';
import { entryOf, requestOf } from '../../contract/fields.ts';
import { Unconvertible } from '../../source/storage.ts';
import { renewedByMetadata, tokenSettings } from './token-fields.ts';

/** The stored names of the deprecated token fields. */
export const TWINS = {
  policies: 'policies',
  num_uses: 'num_uses',
  ttl: 'ttl',
  max_ttl: 'max_ttl',
  period: 'period',
  bound_cidrs: 'BoundCIDRs',
};

export const kubernetesConverter: Converter = {
  sections: () => [
    { entries: 'config', path: 'config', convert: convertConfig },
    { entries: 'role/', path: 'role/', convert: convertRole },
  ],
  login: renewedByMetadata('role'),
};

/** Converts the configuration through its write handler. The last argument of `item.write` replaces the handler's external call. */
async function convertConfig(item: Item): Promise<void> {
  const stored = item.stored();
  const config = entryOf(CONFIG_FIELDS, stored);
  const body = {
    ...requestOf(CONFIG_FIELDS, stored),
    disable_iss_validation: config.disableIssuerValidation,
    pem_keys: firstKeys('pem_keys', config.pemKeys, (text) => item.note('config', text)),
    ...stored.rest(),
  };
  await item.write('config', body, () => ({ sendsPodToken: false, podCa: '' }));
  if (!config.disableLocal && (config.caCert === '' || config.reviewerJwt === ''))
    item.note(
      'config',
      "it uses the CA or service account of the server's pod; if the source ran in one, Holdfast needs the same",
    );
}

/** Stores a role directly, because a write refuses a period above the mount's current maximum TTL. */
async function convertRole(item: Item): Promise<void> {
  const stored = item.stored();
  const role = entryOf(ROLE_FIELDS, stored, {
    aliasNameSource: stored.choice('alias_name_source', ['serviceaccount_uid', 'serviceaccount_name']),
  });
  if (role.namespaceSelector !== '' && labelsOf(role.namespaceSelector) === undefined)
    throw new Unconvertible('Holdfast supports only matchLabels in bound_service_account_namespace_selector');
  putRole(item.view, item.name, { ...role, ...tokenSettings(stored, TWINS) });
}
