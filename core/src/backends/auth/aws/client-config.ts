/** auth/<mount>/config/client: the credentials and endpoints with which the mount calls AWS. */

import { partitionOfRegion } from '@holdfast/api/aws-partitions';
import { awsAuthClient, awsAuthRotateRoot } from '@holdfast/api/endpoints/aws-auth';
import { type AwsService, isAwsEndpoint, isAwsRegion } from '../../../base/aws.ts';
import { badRequest } from '../../../base/refusal.ts';
import { type AwsAccess, awsClient } from '../../../model/logical/aws-client.ts';
import type { BackendJob } from '../../../model/logical/backend.ts';
import { type Context, route } from '../../../model/logical/context.ts';
import type { ExternalContext } from '../../../model/logical/external-call.ts';
import {
  defaultsOf,
  type Entry,
  rowsOf,
  SAME,
  shownFields,
  withGiven,
} from '../../../model/logical/field-table.ts';
import { announceAddress } from '../../../model/logical/new-address.ts';
import { type Response, warnedWith200 } from '../../../model/logical/request.ts';
import { getJson, putJson } from '../../../storage/barrier/json-entry.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import { awsAddressChange } from '../../accounts/aws-address-change.ts';
import { changedKeys, getRootKey, NO_ROOT_KEY, setRootKey } from '../../accounts/aws-root-key.ts';
import {
  maintainRootKey,
  previousKeyWarnings,
  type RotationSettings,
  rotatingRootKey,
} from '../../accounts/aws-root-rotation.ts';
import { upkeepJob } from '../../accounts/upkeep.ts';

const field = rowsOf(awsAuthClient.fields);

export const CLIENT_FIELDS = {
  ec2Endpoint: field('endpoint', { vault: SAME }),
  iamEndpoint: field('iam_endpoint', { vault: SAME }),
  stsEndpoint: field('sts_endpoint', { vault: SAME }),
  stsRegion: field('sts_region', { vault: SAME }),
  usesClientRegion: field('use_sts_region_from_client', { vault: SAME }),
  serverId: field('iam_server_id_header_value', { vault: SAME }),
  /** In lower case. */
  allowedHeaders: field('allowed_sts_header_values', {
    default: null,
    parse: headersOf,
    show: (names) => names.map(shownHeader),
  }),
  retriesMax: field('max_retries', { vault: SAME, default: -1 }),
};

export type ClientConfig = Entry<typeof CLIENT_FIELDS>;

type Call = Context<typeof awsAuthClient>;

export const CLIENT_CONFIG = 'config/client';

const DEFAULTS: ClientConfig = defaultsOf(CLIENT_FIELDS);

/** Vault shows these settings of its Enterprise edition as unset. */
const ABSENT_SETTINGS = {
  role_arn: '',
  identity_token_audience: '',
  identity_token_ttl: 0,
  rotation_period: 0,
  rotation_policy: '',
  rotation_schedule: '',
  rotation_window: 0,
  disable_automated_rotation: false,
} as const;

/** Returns the client configuration, or the defaults if none is stored. */
export async function getClientConfig(view: ReadTx): Promise<ClientConfig> {
  return (await getJson<ClientConfig>(view, CLIENT_CONFIG)) ?? DEFAULTS;
}

/** Returns the endpoint, region and retry settings for calls to an AWS service. */
export function accessOf(config: ClientConfig, service: AwsService, region: string): Omit<AwsAccess, 'keys'> {
  return {
    service,
    region: (service === 'sts' && config.stsRegion) || region,
    endpoint: config[`${service}Endpoint`],
    retriesMax: config.retriesMax,
  };
}

/** Converts a header name to its canonical case: `x-amz-date` to `X-Amz-Date`. */
export function shownHeader(name: string): string {
  return name.replace(/(?<=^|-)[a-z]/g, (letter) => letter.toUpperCase());
}

export const clientRoute = route(awsAuthClient, { read, update, delete: remove }, exists);

async function exists({ view }: Call): Promise<boolean> {
  return (await view.get(CLIENT_CONFIG)) !== undefined;
}

async function read({ view }: Call): Promise<Response> {
  const config = await getJson<ClientConfig>(view, CLIENT_CONFIG);
  if (config === undefined) return {};
  const root = await getRootKey(view);
  return {
    data: { access_key: root.keys.accessKeyId, ...shownFields(CLIENT_FIELDS, config), ...ABSENT_SETTINGS },
    warnings: previousKeyWarnings(root),
  };
}

async function update(call: Call): Promise<Response> {
  const { view, env, fields } = call;
  for (const name of ['endpoint', 'iam_endpoint', 'sts_endpoint'] as const) {
    if (fields[name] && !isAwsEndpoint(fields[name]))
      throw badRequest(`${name} must be a URL like https://host, without credentials or a query`);
  }
  if (fields.sts_region && !isAwsRegion(fields.sts_region))
    throw badRequest('sts_region must be the name of a region, such as eu-central-1');
  const before = await getClientConfig(view);
  const config = withGiven(CLIENT_FIELDS, before, call);
  const root = await getRootKey(view);
  const keys = changedKeys(fields, root.keys);
  const moved = announceAddress(
    call,
    awsAddressChange(
      call,
      { keys: root.keys, endpoints: endpointsOf(before) },
      { keys, endpoints: endpointsOf(config) },
    ),
  );
  putJson(view, CLIENT_CONFIG, config);
  return warnedWith200(setRootKey(view, root, keys, env.clock.now()), moved);
}

async function remove({ view, env }: Call): Promise<Response> {
  view.delete(CLIENT_CONFIG);
  return warnedWith200(setRootKey(view, await getRootKey(view), NO_ROOT_KEY.keys, env.clock.now()));
}

function headersOf(given: readonly string[]): readonly string[] {
  const headers = given.filter(Boolean).map((name) => name.toLowerCase());
  if (headers.every((name) => /^[\w-]+$/.test(name))) return headers;
  throw badRequest('allowed_sts_header_values must be a list of header names');
}

function endpointsOf({ ec2Endpoint, iamEndpoint, stsEndpoint }: ClientConfig) {
  return [ec2Endpoint, iamEndpoint, stsEndpoint];
}

// auth/<mount>/config/rotate-root, and the job that finishes a rotation.

export const rotateRootRoute = route(awsAuthRotateRoot, { update: rotatingRootKey(rotationSettings) });

export const rotationJob: BackendJob = upkeepJob({
  engine: 'aws',
  duties: { root: { prefix: 'root/', run: (external) => maintainRootKey(external, rotationSettings) } },
});

async function rotationSettings(external: ExternalContext): Promise<RotationSettings> {
  const config = await external.read(getClientConfig);
  // The STS region determines the partition. A configured endpoint is signed for IAM's own region.
  const region = config.stsRegion && partitionOfRegion(config.stsRegion).iamRegion;
  return { iamAs: (keys) => awsClient(external, { ...accessOf(config, 'iam', region), keys }) };
}
