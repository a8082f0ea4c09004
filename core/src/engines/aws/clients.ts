/** Calls IAM and STS with the root credentials of a mount. */
import {
  type AwsAnswer,
  AwsFailure,
  type AwsKeys,
  type AwsParameters,
  awsFailedAs,
  hasAwsCode,
} from '../../base/aws.ts';
import { itemsAt, textAt } from '../../base/parsed.ts';
import type { Refusal } from '../../base/refusal.ts';
import { type AwsAccess, type AwsClient, awsClient } from '../../logical/aws-client.ts';
import type { World } from '../../logical/reach.ts';
import { type Account, getAccount, hasOwnKey, type Settings } from './account.ts';

export type ListedKey = { readonly id: string; readonly createTime: number };

/** A page of users with the longest names and paths stays below the limit of a response. */
const ITEMS_PER_PAGE = 500;
/** An account has up to 5,000 users. */
const PAGES_MAX = 200;

export function iamOf(world: World, account: Account): AwsClient {
  return asRoot(world, account, iamAccess(account.settings));
}

/** With `keys` in place of the root credentials. */
export function iamAs(world: World, { settings }: Account, keys: AwsKeys): AwsClient {
  return awsClient(world, { ...iamAccess(settings), keys });
}

/** Only the last endpoint gets retries, so that a silent one leaves time for the next. */
export function stsOf(world: World, account: Account): AwsClient {
  const { stsEndpoint, stsRegion, region, stsFallbacks, retriesMax } = account.settings;
  const places = [{ endpoint: stsEndpoint, region: stsRegion || region }, ...stsFallbacks];
  const clients = places.map((place, at) =>
    asRoot(world, account, {
      service: 'sts',
      ...place,
      retriesMax: at < stsFallbacks.length ? 0 : retriesMax,
    }),
  );
  return clients.reduceRight(
    (next, client) => (action, parameters) =>
      client(action, parameters).catch((error: unknown) => {
        const isDown = awsFailedAs(error, 'unreached', 'lost', 'throttled');
        if (isDown || hasAwsCode(error, 'RegionDisabledException')) return next(action, parameters);
        throw error;
      }),
  );
}

/** Every item of the list `field` of an IAM action. */
export async function listAll(
  iam: AwsClient,
  action: string,
  parameters: AwsParameters,
  field: string,
): Promise<readonly unknown[]> {
  const items: unknown[] = [];
  let Marker: string | undefined;
  for (let page = 0; page < PAGES_MAX; page++) {
    const answer = await iam(action, { ...parameters, MaxItems: ITEMS_PER_PAGE, Marker });
    items.push(...itemsAt(answer, field, 'member'));
    if (textAt(answer, 'IsTruncated') !== 'true') return items;
    Marker = textAt(answer, 'Marker');
  }
  throw new AwsFailure('refused', `${action} has more than ${PAGES_MAX} pages`);
}

/** Oldest first. */
export async function listKeys(iam: AwsClient, UserName: string): Promise<readonly ListedKey[]> {
  return (await listAll(iam, 'ListAccessKeys', { UserName }, 'AccessKeyMetadata'))
    .map((key) => ({
      id: textAt(key, 'AccessKeyId'),
      createTime: Date.parse(textAt(key, 'CreateDate')) || 0,
    }))
    .sort((a, b) => a.createTime - b.createTime);
}

export async function createKey(iam: AwsClient, UserName: string): Promise<AwsKeys> {
  return keysIn(await iam('CreateAccessKey', { UserName }), 'AccessKey');
}

/** Succeeds for a key that is gone already. */
export async function deleteKey(iam: AwsClient, UserName: string, AccessKeyId: string): Promise<void> {
  await iam('DeleteAccessKey', { UserName, AccessKeyId }).catch(unlessGone);
}

export function keysIn(answer: AwsAnswer, field: 'AccessKey' | 'Credentials'): AwsKeys {
  const [accessKeyId = '', secretAccessKey = '', sessionToken] = [
    'AccessKeyId',
    'SecretAccessKey',
    'SessionToken',
  ].map((name) => textAt(answer, field, name));
  if (accessKeyId === '' || secretAccessKey === '')
    throw new AwsFailure('lost', 'the response has no access key');
  return { accessKeyId, secretAccessKey, ...(sessionToken && { sessionToken }) };
}

export function unlessGone(error: unknown): undefined {
  if (hasAwsCode(error, 'NoSuchEntity')) return undefined;
  throw error;
}

/** For `catch`: puts `what` before the reason of an AwsFailure. */
export function explained(what: string): (error: unknown) => never {
  return (error) => {
    throw error instanceof AwsFailure
      ? new AwsFailure(error.kind, `${what}: ${error.message}`, error.code)
      : error;
  };
}

/** For `catch`: an AwsFailure becomes the refusal that `refusal` makes of its text. */
export function refusedAs(refusal: (reason: string) => Refusal): (error: unknown) => never {
  return (error) => {
    throw error instanceof AwsFailure ? refusal(error.message) : error;
  };
}

export function tagsOf(tags: Readonly<Record<string, string>> | undefined): readonly AwsParameters[] {
  return Object.entries(tags ?? {}).map(([Key, Value]) => ({ Key, Value }));
}

function iamAccess({ region, iamEndpoint: endpoint, retriesMax }: Settings): Omit<AwsAccess, 'keys'> {
  return { service: 'iam', region, endpoint, retriesMax };
}

/** A rotation may overtake a request, and AWS accepts a new key only after some seconds: both keys get their turn. */
function asRoot(world: World, { root }: Account, access: Omit<AwsAccess, 'keys'>): AwsClient {
  if (root.keys.accessKeyId === '' && root.keys.secretAccessKey === '')
    return awsClient(world, { ...access, keys: undefined });
  return async (action, parameters) => {
    if (!hasOwnKey(root))
      throw new AwsFailure('unreached', 'config/root needs both access_key and secret_key');
    const call = (keys: AwsKeys) => awsClient(world, { ...access, keys })(action, parameters);
    return call(root.keys).catch(async (error: unknown) => {
      if (!awsFailedAs(error, 'denied')) throw error;
      const { root: stored } = await world.read(getAccount);
      const other = stored.keys.accessKeyId === root.keys.accessKeyId ? stored.previous?.keys : stored.keys;
      if (!other?.secretAccessKey) throw error;
      return call(other);
    });
  };
}
