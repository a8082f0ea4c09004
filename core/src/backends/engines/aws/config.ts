/** config/root and config/rotate-root: the account, and the rotation of its access key. */

import { awsRootConfig, awsRotateRoot } from '@holdfast/api/endpoints/aws';
import { isAwsEndpoint, isAwsRegion } from '../../../base/aws.ts';
import { badRequest, notFound } from '../../../base/refusal.ts';
import { type Context, route } from '../../../model/logical/context.ts';
import type { ExternalContext } from '../../../model/logical/external-call.ts';
import { shownFields, withGiven } from '../../../model/logical/field-table.ts';
import { announceAddress } from '../../../model/logical/new-address.ts';
import { type Response, warnedWith200 } from '../../../model/logical/request.ts';
import { putJson } from '../../../storage/barrier/json-entry.ts';
import { AT_ONCE, getPlan, setPlan } from '../../accounts/agenda.ts';
import { awsAddressChange } from '../../accounts/aws-address-change.ts';
import { changedKeys, ROOT_KEY, setRootKey } from '../../accounts/aws-root-key.ts';
import {
  maintainRootKey,
  previousKeyWarnings,
  type RotationSettings,
  rotatingRootKey,
} from '../../accounts/aws-root-rotation.ts';
import { changedSchedule, isScheduled, nextRotation, scheduleFields } from '../../accounts/schedule.ts';
import {
  findAccount,
  getAccount,
  SETTINGS,
  SETTINGS_FIELDS,
  type Settings,
  UNCONFIGURED,
} from './account.ts';
import { iamAs } from './clients.ts';
import { checkSize } from './entry.ts';
import { checkTemplate, templateOf } from './names.ts';

type Call = Context<typeof awsRootConfig>;

const FALLBACKS_MAX = 16;

export const rotateRootRoute = route(awsRotateRoot, { update: rotatingRootKey(rotationSettings) });

function rotatesOnSchedule({ schedule, isScheduleDisabled }: Settings): boolean {
  return !isScheduleDisabled && isScheduled(schedule);
}

export function maintainRoot(external: ExternalContext): Promise<number | undefined> {
  return maintainRootKey(external, rotationSettings);
}

async function update(call: Call): Promise<Response> {
  const { view, env, fields } = call;
  const { root, settings: old } = (await findAccount(view)) ?? UNCONFIGURED;
  const settings = await changedSettings(call, old);
  const keys = changedKeys(fields, root.keys);
  checkSize({ settings, keys });
  if (!/^[\x21-\x7e]*$/.test(keys.accessKeyId))
    throw badRequest('access_key contains a space or a character that no access key ID has');
  if (rotatesOnSchedule(settings) && keys.accessKeyId === '')
    throw badRequest(
      "automated rotation needs an access_key: the server's own credentials cannot be rotated",
    );
  const warnings = [...checkTemplate(env, settings)];
  if ((keys.accessKeyId === '') !== (keys.secretAccessKey === ''))
    warnings.push('The engine cannot call AWS until both access_key and secret_key are set.');
  else if (keys.accessKeyId !== root.keys.accessKeyId && keys.secretAccessKey === root.keys.secretAccessKey)
    warnings.push('access_key has changed, but secret_key is still that of the previous key.');
  const moved = announceAddress(
    call,
    awsAddressChange(
      call,
      { keys: root.keys, endpoints: endpointsOf(old) },
      { keys, endpoints: endpointsOf(settings) },
    ),
  );
  putJson(view, SETTINGS, settings);
  warnings.push(...setRootKey(view, root, keys, env.clock.now()));
  if (rotatesOnSchedule(settings) || rotatesOnSchedule(old)) await setPlan(view, ROOT_KEY, AT_ONCE);
  return warnedWith200(warnings, moved);
}

function endpointsOf({ iamEndpoint, stsEndpoint, stsFallbacks }: Settings) {
  return [iamEndpoint, stsEndpoint, ...stsFallbacks.map(({ endpoint }) => endpoint)];
}

async function changedSettings(call: Call, old: Settings): Promise<Settings> {
  const { fields } = call;
  const endpoints = fields.sts_fallback_endpoints ?? old.stsFallbacks.map(({ endpoint }) => endpoint);
  const regions = fields.sts_fallback_regions ?? old.stsFallbacks.map(({ region }) => region);
  if (endpoints.length !== regions.length)
    throw badRequest('fallback endpoints and fallback regions must be the same length');
  if (endpoints.length > FALLBACKS_MAX)
    throw badRequest(`there can be up to ${FALLBACKS_MAX} fallback endpoints`);
  for (const name of ['iam_endpoint', 'sts_endpoint', 'sts_fallback_endpoints'] as const) {
    if ([fields[name] ?? []].flat().some((text) => text !== '' && !isAwsEndpoint(text)))
      throw badRequest(`${name} must be a URL like https://host, without a user, password or query`);
  }
  for (const name of ['region', 'sts_region', 'sts_fallback_regions'] as const) {
    if ([fields[name] ?? []].flat().some((text) => text !== '' && !isAwsRegion(text)))
      throw badRequest(`${name} must be an AWS region like us-east-1`);
  }
  return {
    ...withGiven(SETTINGS_FIELDS, old, call),
    stsFallbacks: endpoints.map((endpoint, at) => ({ endpoint, region: regions[at] ?? '' })),
    schedule: await changedSchedule(call, fields, old.schedule),
  };
}

async function read({ view }: Call): Promise<Response> {
  const account = await findAccount(view);
  if (account === undefined) throw notFound();
  const { settings, root } = account;
  const error = (await getPlan(view, ROOT_KEY))?.error;
  return {
    data: {
      access_key: root.keys.accessKeyId,
      ...shownFields(SETTINGS_FIELDS, settings),
      identity_token_audience: '',
      identity_token_ttl: 0,
      role_arn: '',
      ...scheduleFields(settings.schedule),
      rotation_policy: '',
      sts_fallback_endpoints: settings.stsFallbacks.map(({ endpoint }) => endpoint),
      sts_fallback_regions: settings.stsFallbacks.map(({ region }) => region),
      username_template: templateOf(settings),
    },
    warnings: [
      ...previousKeyWarnings(root),
      ...(error ? [`The rotation of the access key is failing: ${error}`] : []),
    ],
  };
}

export const configRoute = route(
  awsRootConfig,
  { read, update },
  async ({ view }) => (await findAccount(view)) !== undefined,
);

async function rotationSettings(external: ExternalContext): Promise<RotationSettings> {
  const account = await external.read(getAccount);
  const { settings } = account;
  return {
    iamAs: (keys) => iamAs(external, account, keys),
    rotationTime: async ({ time }) =>
      rotatesOnSchedule(settings) ? nextRotation(external, settings.schedule, time) : undefined,
  };
}
