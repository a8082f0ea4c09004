/** Converts a kubernetes auth mount from Vault or OpenBao. */
import { firstKeys } from '@holdfast/api/import-ignored';
import { labelsOf } from '../../../backends/auth/kubernetes/namespace-selector.ts';
import { putRole } from '../../../backends/auth/kubernetes/role.ts';
import type { Converter, Item } from '../../contract/converter.ts';
import { Unconvertible } from '../../source/storage.ts';
import { renewedByMetadata } from './renewal.ts';
import { tokenSettings } from './token-fields.ts';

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
    { entries: 'config', path: () => 'config', convert: convertConfig },
    { entries: 'role/', path: (name) => `role/${name}`, convert: convertRole },
  ],
  login: renewedByMetadata('role'),
};

/** Converts the configuration through its write handler. The last argument of `item.write` replaces the handler's external call. */
async function convertConfig(item: Item): Promise<void> {
  const stored = item.stored();
  const body = {
    kubernetes_host: stored.text('host'),
    kubernetes_ca_cert: stored.text('ca_cert'),
    token_reviewer_jwt: stored.text('token_reviewer_jwt'),
    disable_iss_validation: stored.flag('disable_iss_validation'),
    disable_local_ca_jwt: stored.flag('disable_local_ca_jwt'),
    pem_keys: firstKeys('pem_keys', stored.texts('pem_keys'), (text) => item.note('config', text)),
    ...stored.rest(),
  };
  await item.write('config', body, () => ({ sendsPodToken: false, podCa: '' }));
  if (!body.disable_local_ca_jwt && (body.kubernetes_ca_cert === '' || body.token_reviewer_jwt === ''))
    item.note(
      'config',
      "it uses the CA or service account of the server's pod; if the source ran in one, Holdfast needs the same",
    );
}

/** Stores a role directly, because a write refuses a period above the mount's current maximum TTL. */
async function convertRole(item: Item): Promise<void> {
  const stored = item.stored();
  const namespaceSelector = stored.text('bound_service_account_namespace_selector');
  if (namespaceSelector !== '' && labelsOf(namespaceSelector) === undefined)
    throw new Unconvertible('Holdfast supports only matchLabels in bound_service_account_namespace_selector');
  const namespaces = 'bound_service_account_namespaces';
  putRole(item.view, item.name, {
    names: stored.texts('bound_service_account_names'),
    namespaces: stored.has(namespaces) ? stored.texts(namespaces) : null,
    namespaceSelector,
    audience: stored.text('audience'),
    aliasNameSource: stored.choice('alias_name_source', ['serviceaccount_uid', 'serviceaccount_name']),
    ...tokenSettings(stored, TWINS),
  });
}
