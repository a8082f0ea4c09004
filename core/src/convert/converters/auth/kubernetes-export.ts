/** Exports a kubernetes auth mount to Vault or OpenBao (the target). */
import { CONFIG, CONFIG_FIELDS, type Config } from '../../../backends/auth/kubernetes/config.ts';
import { labelsOf } from '../../../backends/auth/kubernetes/namespace-selector.ts';
import { ROLE_FIELDS, ROLES, type Role } from '../../../backends/auth/kubernetes/role.ts';
import { tryParseJson } from '../../../base/json.ts';
import { groupFactorKey } from '../../../model/identity/keys.ts';
import { shownFields } from '../../../model/logical/field-table.ts';
import type { Exporter, ExportItem } from '../../contract/exporter.ts';
import { decisionsOf, fieldsOf } from '../../contract/fields.ts';
import { Unconvertible } from '../../source/storage.ts';
import { aliasFieldsInPolicies } from './alias-templates.ts';
import { TWINS } from './kubernetes.ts';
import { rewritten, strictCertificates, strictPublicKeys } from './pem-export.ts';
import { fieldsWithToken } from './token-fields-export.ts';

/** Values that YAML 1.1 does not read as strings unless they are quoted. */
const YAML_SCALAR = /^(?:[\d.-]|(?:true|false|yes|no|on|off|null|y|n)$)/i;

export const kubernetesExporter: Exporter = {
  sections: () => [
    { keys: CONFIG, path: 'config', export: exportConfig, ifLeftOut: 'nothing' },
    { keys: ROLES, path: 'role/', export: exportRole, ifLeftOut: 'nothing' },
  ],
  async login({ target }, { metadata }) {
    if (target.product === 'openbao')
      throw new Unconvertible(
        'OpenBao renews it only with the JWT of its login, which Holdfast does not store',
      );
    return { internal_data: { role: metadata['role'] ?? '' } };
  },
};

/** Exports the configuration. If that fails, the target refuses every login. */
async function exportConfig(item: ExportItem): Promise<void> {
  const config = item.json<Config>();
  const isVault = item.target.product === 'vault';
  await checkGroupAliases(item);
  if (!isVault && config.annotationsAsMetadata) await dropAnnotations(item);
  const [caCert, pemKeys] = [strictCertificates(config.caCert), strictPublicKeys(item.env, config.pemKeys)];
  const hidesPodToken = item.isConfined && !config.disableLocal && config.reviewerJwt === '';
  if (hidesPodToken && caCert === '')
    throw new Unconvertible(
      "the target would send its pod's service account token to kubernetes_host, which a namespace may not use; set kubernetes_ca_cert",
    );
  const disableLocal = config.disableLocal || hidesPodToken;
  const exported: Config = { ...config, host: config.host.trim(), caCert, pemKeys, disableLocal };
  const fields = fieldsOf(exported, {
    ...decisionsOf(CONFIG_FIELDS),
    ...(!isVault && { annotationsAsMetadata: { omitted: 'checked above' } }),
  });
  item.put('config', fields);
  if (!disableLocal && (caCert === '' || config.reviewerJwt === ''))
    item.report(
      'note',
      "it uses the CA or service account of the server's pod; if this cluster runs in one, the target needs the same",
    );
  const except = rewritten(shownFields(CONFIG_FIELDS, config), shownFields(CONFIG_FIELDS, exported));
  item.verify('config', { except });
}

/** Fails if the mount has group aliases. The target would ignore them, and a group may carry a deny policy or an MFA enforcement. */
async function checkGroupAliases({ tx, mount }: ExportItem): Promise<void> {
  if ((await tx.scan(groupFactorKey(mount.entry.accessor, ''), 1)).length > 0)
    throw new Unconvertible(
      'the target puts no Kubernetes login into external groups; delete the group aliases of this mount, and give their policies to its roles',
    );
}

async function dropAnnotations(item: ExportItem): Promise<void> {
  const isAnnotation = (field: string) =>
    /^metadata\.(?!service_account_(?:uid|name|namespace|secret_name)$)/.test(field);
  if ((await aliasFieldsInPolicies(item)).some(isAnnotation))
    throw new Unconvertible(
      'OpenBao has no use_annotations_as_alias_metadata, and a policy template uses such metadata; remove one of the two',
    );
  item.report(
    'note',
    'OpenBao has no use_annotations_as_alias_metadata: a login removes the annotations from its alias',
  );
}

async function exportRole(item: ExportItem): Promise<void> {
  const role = item.json<Role>();
  const exported: Role = { ...role, namespaceSelector: strictSelector(role.namespaceSelector) };
  item.put(item.path, await fieldsWithToken(item, exported, TWINS, decisionsOf(ROLE_FIELDS)));
  item.verify(item.path, {
    except: rewritten(shownFields(ROLE_FIELDS, role), shownFields(ROLE_FIELDS, exported)),
  });
}

/** Rewrites a selector for the target. An invalid one admits no namespace here, and might admit all there. */
function strictSelector(selector: string): string {
  const labels = labelsOf(selector);
  if (labels === undefined) return '';
  const isPlainYaml =
    !selector.trimStart().startsWith('{') &&
    !Object.entries(labels)
      .flat()
      .some((text) => YAML_SCALAR.test(text));
  return isPlainYaml || tryParseJson(selector) !== undefined
    ? selector
    : JSON.stringify({ matchLabels: labels });
}
