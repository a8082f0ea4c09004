/** auth/<mount>/config/client. */
import { awsAuthClient } from '@holdfast/api/endpoints/aws-auth';
import { getJson, putJson } from '../../barrier/json-entry.ts';
import type { ReadTx } from '../../barrier/store.ts';
import { isAwsEndpoint, isAwsRegion } from '../../base/aws.ts';
import { badRequest } from '../../base/refusal.ts';
import { type Context, route } from '../../logical/context.ts';
import { NO_CONTENT, type Response } from '../../logical/request.ts';

export type ClientConfig = {
  readonly accessKey: string;
  /** Secret: never shown. */
  readonly secretKey: string;
  readonly ec2Endpoint: string;
  readonly iamEndpoint: string;
  readonly stsEndpoint: string;
  readonly stsRegion: string;
  readonly usesClientRegion: boolean;
  readonly serverId: string;
  /** In lower case. */
  readonly allowedHeaders: readonly string[];
  readonly retriesMax: number;
};

type Call = Context<typeof awsAuthClient>;

export const CLIENT_CONFIG = 'config/client';

const DEFAULTS: ClientConfig = {
  accessKey: '',
  secretKey: '',
  ec2Endpoint: '',
  iamEndpoint: '',
  stsEndpoint: '',
  stsRegion: '',
  usesClientRegion: false,
  serverId: '',
  allowedHeaders: [],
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

/** The defaults while none is stored. */
export async function getClientConfig(view: ReadTx): Promise<ClientConfig> {
  return (await getJson<ClientConfig>(view, CLIENT_CONFIG)) ?? DEFAULTS;
}

/** `x-amz-date` as `X-Amz-Date`. */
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
  return {
    data: {
      access_key: config.accessKey,
      endpoint: config.ec2Endpoint,
      iam_endpoint: config.iamEndpoint,
      sts_endpoint: config.stsEndpoint,
      sts_region: config.stsRegion,
      use_sts_region_from_client: config.usesClientRegion,
      iam_server_id_header_value: config.serverId,
      allowed_sts_header_values: allowedHeaders.length > 0 ? allowedHeaders.map(shownHeader) : null,
      max_retries: config.retriesMax,
      ...ABSENT_SETTINGS,
    },
  };
}

async function update({ view, fields }: Call): Promise<Response> {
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
    accessKey: fields.access_key ?? before.accessKey,
    secretKey: fields.secret_key ?? before.secretKey,
    ec2Endpoint: fields.endpoint ?? before.ec2Endpoint,
    iamEndpoint: fields.iam_endpoint ?? before.iamEndpoint,
    stsEndpoint: fields.sts_endpoint ?? before.stsEndpoint,
    stsRegion: fields.sts_region ?? before.stsRegion,
    usesClientRegion: fields.use_sts_region_from_client ?? before.usesClientRegion,
    serverId: fields.iam_server_id_header_value ?? before.serverId,
    allowedHeaders: headers ?? before.allowedHeaders,
    retriesMax: fields.max_retries ?? before.retriesMax,
  };
  putJson(view, CLIENT_CONFIG, config);
  return NO_CONTENT;
}

async function remove({ view }: Call): Promise<Response> {
  view.delete(CLIENT_CONFIG);
  return NO_CONTENT;
}
