/** auth/<mount>/config/client: the credentials and endpoints with which the mount calls AWS. */

import { awsAuthClient } from '@holdfast/api/endpoints/aws-auth';
import { type AwsService, isAwsEndpoint, isAwsRegion } from '../../../base/aws.ts';
import { badRequest } from '../../../base/refusal.ts';
import type { AwsAccess } from '../../../model/logical/aws-client.ts';
import { type Context, route } from '../../../model/logical/context.ts';
import { announceAddress } from '../../../model/logical/new-address.ts';
import { type Response, warnedWith200 } from '../../../model/logical/request.ts';
import { getJson, putJson } from '../../../storage/barrier/json-entry.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import { awsAddressChange } from '../../accounts/aws-address-change.ts';
import { changedKeys, getRootKey, NO_ROOT_KEY, setRootKey } from '../../accounts/aws-root-key.ts';
import { previousKeyWarnings } from '../../accounts/aws-root-rotation.ts';

export type ClientConfig = {
  readonly ec2Endpoint: string;
  readonly iamEndpoint: string;
  readonly stsEndpoint: string;
  readonly stsRegion: string;
  readonly usesClientRegion: boolean;
  readonly serverId: string;
  /** In lower case. Null until it is first written, as Vault shows it. */
  readonly allowedHeaders: readonly string[] | null;
  readonly retriesMax: number;
};

type Call = Context<typeof awsAuthClient>;

export const CLIENT_CONFIG = 'config/client';

const DEFAULTS: ClientConfig = {
  ec2Endpoint: '',
  iamEndpoint: '',
  stsEndpoint: '',
  stsRegion: '',
  usesClientRegion: false,
  serverId: '',
  allowedHeaders: null,
  retriesMax: -1,
};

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
  const { allowedHeaders } = config;
  const root = await getRootKey(view);
  return {
    data: {
      access_key: root.keys.accessKeyId,
      endpoint: config.ec2Endpoint,
      iam_endpoint: config.iamEndpoint,
      sts_endpoint: config.stsEndpoint,
      sts_region: config.stsRegion,
      use_sts_region_from_client: config.usesClientRegion,
      iam_server_id_header_value: config.serverId,
      allowed_sts_header_values: allowedHeaders?.map(shownHeader) ?? null,
      max_retries: config.retriesMax,
      ...ABSENT_SETTINGS,
    },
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
  const headers = fields.allowed_sts_header_values?.filter(Boolean).map((name) => name.toLowerCase());
  if (headers?.some((name) => !/^[\w-]+$/.test(name)))
    throw badRequest('allowed_sts_header_values must be a list of header names');
  const before = await getClientConfig(view);
  const config: ClientConfig = {
    ec2Endpoint: fields.endpoint ?? before.ec2Endpoint,
    iamEndpoint: fields.iam_endpoint ?? before.iamEndpoint,
    stsEndpoint: fields.sts_endpoint ?? before.stsEndpoint,
    stsRegion: fields.sts_region ?? before.stsRegion,
    usesClientRegion: fields.use_sts_region_from_client ?? before.usesClientRegion,
    serverId: fields.iam_server_id_header_value ?? before.serverId,
    allowedHeaders: headers ?? before.allowedHeaders,
    retriesMax: fields.max_retries ?? before.retriesMax,
  };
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

function endpointsOf({ ec2Endpoint, iamEndpoint, stsEndpoint }: ClientConfig) {
  return [ec2Endpoint, iamEndpoint, stsEndpoint];
}
