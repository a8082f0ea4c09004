/** `provider=gce`: the Compute Engine instances with a network tag or a label. */
import type { Signal } from '@holdfast/core/base/env';
import { itemsAt, textAt } from '@holdfast/core/base/parsed';
import { Fault } from '@holdfast/core/base/refusal';
import { orAborted } from '@holdfast/core/base/scope';
import { callConfigured } from '../../outside/configured.ts';
import { defaultCredentials, googleToken } from '../../outside/google/credentials.ts';
import type { Variables } from '../../outside/proxy.ts';
import type { Query } from './auto-join.ts';
import { allPages, getPage } from './pages.ts';

const ENDPOINT = 'https://compute.googleapis.com/compute/v1/';
const METADATA_HOST = 'metadata.google.internal';

export async function discoverGce(
  query: Query<'gce'>,
  environment: Variables,
  signal: Signal,
): Promise<readonly string[]> {
  const credentials = await defaultCredentials(environment, query.credentials_file);
  const { token } = await orAborted(googleToken(credentials), signal);
  const project =
    query.project_name || textAt(credentials, 'project_id') || (await projectOfMachine(environment, signal));
  const endpoint = (environment['CLOUDSDK_API_ENDPOINT_OVERRIDES_COMPUTE'] || ENDPOINT).replace(/\/+$/, '');
  const list = (path: string, filter: string, pick: (item: unknown) => string) =>
    allPages(async (pageToken) => {
      const parameters = new URLSearchParams({ ...(filter && { filter }), ...(pageToken && { pageToken }) });
      const url = new URL(`${endpoint}/projects/${encodeURIComponent(project)}/${path}?${parameters}`);
      const page = await getPage(url, token, signal);
      return { values: itemsAt(page, 'items').map(pick), next: textAt(page, 'nextPageToken') };
    });
  const zoneFilter = query.zone_pattern && `name eq ${query.zone_pattern}`;
  const zones = await list('zones', zoneFilter, (zone) => textAt(zone, 'name'));
  const addresses: string[] = [];
  for (const zone of zones) {
    const path = `zones/${encodeURIComponent(zone)}/instances`;
    addresses.push(...(await list(path, '', (instance) => addressOf(instance, query))));
  }
  return addresses;
}

/** '' for an instance that the query does not match. */
function addressOf(instance: unknown, { tag_value, label_key, label_value }: Query<'gce'>): string {
  const hasTag = tag_value === '' || itemsAt(instance, 'tags', 'items').includes(tag_value);
  const hasLabel = label_key === '' || textAt(instance, 'labels', label_key) === label_value;
  return hasTag && hasLabel ? textAt(itemsAt(instance, 'networkInterfaces')[0], 'networkIP') : '';
}

async function projectOfMachine(environment: Variables, signal: Signal): Promise<string> {
  const host = environment['GCE_METADATA_HOST'] || METADATA_HOST;
  const url = new URL(`http://${host}/computeMetadata/v1/project/project-id`);
  const reply = await callConfigured(
    { method: 'GET', url, headers: { 'metadata-flavor': 'Google' } },
    signal,
  );
  if (reply.status === 200) return new TextDecoder().decode(reply.body).trim();
  throw new Fault(`auto_join has no project_name, and the metadata service returned status ${reply.status}`);
}
