/** `seal "azurekeyvault"`, for Key Vault and Managed HSM. */
import type { SealValues } from '../../config/seal-values.ts';
import type { SealType } from '../seal-types.ts';

type Application = { readonly tenantId: string; readonly clientId: string };

export type AzureIdentity =
  | (Application & { readonly kind: 'secret'; readonly secret: string })
  | (Application & {
      readonly kind: 'certificate';
      readonly path: string;
      readonly password: string | undefined;
    })
  | (Application & { readonly kind: 'workload'; readonly tokenFile: string })
  | { readonly kind: 'managed'; readonly clientId: string | undefined };

export type AzureConfig = {
  readonly vaultUrl: string;
  /** The DNS suffix of the vaults of this cloud. Undefined with `endpoint`. */
  readonly suffix: string | undefined;
  readonly keyName: string;
  readonly authorityHost: string;
  readonly scope: string;
  readonly identity: AzureIdentity;
};

type Cloud = {
  readonly name: string;
  readonly alias?: string;
  readonly login: string;
  readonly suffix: string;
};

const PUBLIC_CLOUD = {
  name: 'AzurePublicCloud',
  login: 'login.microsoftonline.com',
  suffix: 'vault.azure.net',
};

/** The Azure clouds. `alias` is the name that the Azure CLI uses. */
const CLOUDS: readonly Cloud[] = [
  { ...PUBLIC_CLOUD, alias: 'AzureCloud' },
  {
    name: 'AzureUSGovernmentCloud',
    alias: 'AzureUSGovernment',
    login: 'login.microsoftonline.us',
    suffix: 'vault.usgovcloudapi.net',
  },
  { name: 'AzureChinaCloud', login: 'login.chinacloudapi.cn', suffix: 'vault.azure.cn' },
  { name: 'AzureGermanCloud', login: 'login.microsoftonline.de', suffix: 'vault.microsoftazure.de' },
];

const SETTINGS = {
  vault_name: { variables: ['VAULT_AZUREKEYVAULT_VAULT_NAME', 'AZUREKEYVAULT_WRAPPER_VAULT_NAME'] },
  key_name: { variables: ['VAULT_AZUREKEYVAULT_KEY_NAME', 'AZUREKEYVAULT_WRAPPER_KEY_NAME'] },
  tenant_id: { variables: ['AZURE_TENANT_ID'] },
  client_id: { variables: ['AZURE_CLIENT_ID'] },
  client_secret: { variables: ['AZURE_CLIENT_SECRET'] },
  environment: { variables: ['AZURE_ENVIRONMENT'] },
  resource: { variables: ['AZURE_AD_RESOURCE'] },
  endpoint: { variables: ['VAULT_AZUREKEYVAULT_ENDPOINT'] },
  authority_host: { variables: ['AZURE_AUTHORITY_HOST'] },
} as const;

type Name = keyof typeof SETTINGS;

export const AZUREKEYVAULT: SealType<Name> = {
  settings: SETTINGS,
  isMetered: true,
  read(values) {
    const cloud = readCloud(values);
    const endpoint = values.url('endpoint');
    const vaultName = endpoint === undefined ? values.required('vault_name') : values.text('vault_name');
    const suffix = values.text('resource')?.replace(/^https:\/\/|\/+$/g, '') ?? cloud.suffix;
    if (!/^[\w.:-]+$/.test(suffix))
      values.problem('resource', 'must be a domain such as "managedhsm.azure.net"');
    if (!/^[\w.-]*$/.test(vaultName ?? ''))
      values.problem('vault_name', 'must be the name of the vault, not its URL');
    const config: AzureConfig = {
      vaultUrl: endpoint ?? `https://${vaultName}.${suffix}`,
      suffix: endpoint === undefined ? suffix : undefined,
      keyName: values.required('key_name'),
      authorityHost: values.url('authority_host') ?? `https://${cloud.login}`,
      // A suffix with a port is a way to reach the service, and cannot be the audience of its tokens.
      scope: `https://${suffix.includes(':') ? cloud.suffix : suffix}/.default`,
      identity: readIdentity(values),
    };
    if (!/^[\w-]*$/.test(config.keyName))
      values.problem('key_name', 'must be the name of the key, without a version');
    if (!config.authorityHost.startsWith('https:')) values.problem('authority_host', 'must use https');
    return {
      facts: {
        'Azure Environment': cloud.name,
        'Azure Vault Name': vaultName,
        'Azure Key Name': config.keyName,
        'Azure Endpoint': endpoint,
      },
      open: async () => new (await import('./client.ts')).KeyVaultClient(config),
    };
  },
};

function readCloud(values: SealValues<Name>): Cloud {
  const given = (values.text('environment') ?? PUBLIC_CLOUD.name).toLowerCase();
  const cloud = CLOUDS.find(
    ({ name, alias }) => given === name.toLowerCase() || given === alias?.toLowerCase(),
  );
  if (cloud === undefined)
    values.problem('environment', `must be one of ${CLOUDS.map(({ name }) => name).join(', ')}`);
  return cloud ?? PUBLIC_CLOUD;
}

/** The order of Azure's default credential, without the developer tools, which a server should not run. */
function readIdentity(values: SealValues<Name>): AzureIdentity {
  const { AZURE_CLIENT_CERTIFICATE_PATH: path, AZURE_FEDERATED_TOKEN_FILE: tokenFile } = values.environment;
  const application = () => ({
    tenantId: values.required('tenant_id'),
    clientId: values.required('client_id'),
  });
  const secret = values.text('client_secret');
  if (secret !== undefined) return { kind: 'secret', ...application(), secret };
  const password = values.environment['AZURE_CLIENT_CERTIFICATE_PASSWORD'];
  if (path) return { kind: 'certificate', ...application(), path, password };
  if (tokenFile) return { kind: 'workload', ...application(), tokenFile };
  return { kind: 'managed', clientId: values.text('client_id') };
}
