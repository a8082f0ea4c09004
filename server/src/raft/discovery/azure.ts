/** `provider=azure`: the network interfaces with a tag, or those of a scale set. */
import type { Signal } from '@holdfast/core/base/env';
import { itemsAt, textAt } from '@holdfast/core/base/parsed';
import { Fault } from '@holdfast/core/base/refusal';
import { orAborted } from '@holdfast/core/base/scope';
import type { Variables } from '../../outside/proxy.ts';
import { azureTokens } from '../../seal/azurekeyvault/credentials.ts';
import type { AzureIdentity } from '../../seal/azurekeyvault/settings.ts';
import type { Query } from './auto-join.ts';
import { allPages, getPage } from './pages.ts';

const ENDPOINT = 'https://management.azure.com';
const AUTHORITY_HOST = 'https://login.microsoftonline.com';
const TOKEN_MS_MAX = 30_000;

export async function discoverAzure(
  query: Query<'azure'>,
  environment: Variables,
  signal: Signal,
): Promise<readonly string[]> {
  const subscription = query.subscription_id || environment['ARM_SUBSCRIPTION_ID'];
  if (!subscription) throw new Fault('provider azure needs subscription_id or ARM_SUBSCRIPTION_ID');
  const { origin } = new URL(environment['AZURE_RESOURCE_MANAGER_ENDPOINT'] || ENDPOINT);
  const tokens = azureTokens({
    identity: identityOf(query, environment),
    authorityHost: environment['AZURE_AUTHORITY_HOST'] || AUTHORITY_HOST,
    scope: `${origin}/.default`,
  });
  const token = await orAborted(tokens(AbortSignal.timeout(TOKEN_MS_MAX)), signal);
  const first = `${origin}/subscriptions/${encodeURIComponent(subscription)}/${listOf(query)}`;
  return allPages(async (nextLink) => {
    // The token goes to the configured host only, whichever a link names.
    const { pathname, search } = new URL(nextLink || first);
    const page = await getPage(new URL(`${origin}${pathname}${search}`), token, signal);
    const values = itemsAt(page, 'value')
      .filter((item) => query.tag_name === '' || textAt(item, 'tags', query.tag_name) === query.tag_value)
      .flatMap((item) => itemsAt(item, 'properties', 'ipConfigurations'))
      .map((configuration) => textAt(configuration, 'properties', 'privateIPAddress'));
    return { values, next: textAt(page, 'nextLink') };
  });
}

/** The interfaces of a scale set are served only under the older version. */
function listOf({ resource_group, vm_scale_set }: Query<'azure'>): string {
  if (vm_scale_set === '') return 'providers/Microsoft.Network/networkInterfaces?api-version=2021-08-01';
  const [group, scaleSet] = [resource_group, vm_scale_set].map(encodeURIComponent);
  return `resourceGroups/${group}/providers/Microsoft.Compute/virtualMachineScaleSets/${scaleSet}/networkInterfaces?api-version=2018-10-01`;
}

/** The variables of go-discover, then those of Azure's default credential. */
function identityOf(query: Query<'azure'>, environment: Variables): AzureIdentity {
  const variable = (name: string) => environment[`ARM_${name}`] || environment[`AZURE_${name}`] || undefined;
  const tenantId = query.tenant_id || variable('TENANT_ID');
  const clientId = query.client_id || variable('CLIENT_ID');
  const secret = query.secret_access_key || variable('CLIENT_SECRET');
  const tokenFile = environment['AZURE_FEDERATED_TOKEN_FILE'];
  if (tenantId && clientId && secret) return { kind: 'secret', tenantId, clientId, secret };
  if (tenantId && clientId && tokenFile) return { kind: 'workload', tenantId, clientId, tokenFile };
  return { kind: 'managed', clientId };
}
