/**
 * Lookups in one AWS account. Names are unique only within an account, so each lookup uses credentials of that account, and each
 * response must name it too (CVE-2025-11621).
 */

import { partitionNamed } from '@holdfast/api/aws-partitions';
import { AwsFailure, type AwsKeys, type AwsService, isAwsOutage } from '../../../base/aws.ts';
import { toHex, utf8 } from '../../../base/bytes.ts';
import { Outage, statusForFailure } from '../../../base/outage.ts';
import { fieldOf, itemsAt, textAt } from '../../../base/parsed.ts';
import { Fault, Refusal } from '../../../base/refusal.ts';
import { type AwsClient, awsClient } from '../../../model/logical/aws-client.ts';
import { pooledCache } from '../../../model/logical/instance.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import { awsStatus, keysIn } from '../../accounts/aws-iam.ts';
import { getRootKey, type RootKey, withRootKey } from '../../accounts/aws-root-key.ts';
import { mayLag } from '../../accounts/lag.ts';
import type { FetchContext } from '../jose/fetch.ts';
import { type Arn, accountPrefix, parseArn } from './arn.ts';
import { accessOf, type ClientConfig, getClientConfig } from './client-config.ts';
import { getStsRole, type StsRole } from './sts-roles.ts';

/** An AWS account, and the credentials with which the mount accesses it. */
export type Account = {
  readonly id: string;
  readonly config: ClientConfig;
  readonly root: RootKey;
  readonly stsRole: StsRole | undefined;
};

export type Instance = {
  readonly id: string;
  readonly accountId: string;
  readonly region: string;
  readonly imageId: string;
  readonly vpcId: string;
  readonly subnetId: string;
  /** Empty without an instance profile. */
  readonly profileArn: string;
  readonly tags: ReadonlyMap<string, string>;
};

/**
 * Cached credentials for one account. `keys` is undefined without an STS role. `until` is when they stop being reused, on the
 * monotonic clock.
 */
type Session = { readonly accountId: string; readonly keys: AwsKeys | undefined; readonly until: number };

/** How long a session is reused. A session of AssumeRole lasts an hour. */
const SESSION_REUSE_MS = 10 * 60_000;
const sessionsOf = pooledCache<Session>(1000);

const LOOKUPS = {
  user: 'User',
  role: 'Role',
  'assumed-role': 'Role',
  'instance-profile': 'InstanceProfile',
} as const;

/** Reads the stored configuration and credentials with which the mount accesses the AWS account `id`. */
export async function accountIn(view: ReadTx, id: string): Promise<Account> {
  const stsRole = /^\d+$/.test(id) ? await getStsRole(view, id) : undefined;
  return { id, config: await getClientConfig(view), root: await getRootKey(view), stsRole };
}

/** Awaits `work`, and converts an AWS failure to a Refusal prefixed with `what`. */
export function withAwsErrorContext<T>(what: string, work: Promise<T>): Promise<T> {
  return work.catch((failure: unknown) => {
    if (!(failure instanceof AwsFailure || failure instanceof Fault)) throw failure;
    throw new Refusal(
      failure instanceof AwsFailure ? awsStatus(failure) : statusForFailure(failure),
      `${what}: ${failure.message}`,
    );
  });
}

/** Returns a principal's unique ID, and its ARN with the path. For a session, those of its role. */
export async function describePrincipal(
  external: FetchContext,
  account: Account,
  arn: Arn,
): Promise<{ readonly id: string; readonly arn: string }> {
  const found = await lookUp(external, account, arn);
  const id = textAt(found, `${LOOKUPS[arn.type]}Id`);
  if (id === '') throw new Fault('IAM returned no unique ID');
  return { id, arn: textAt(found, 'Arn') };
}

/** The ARNs of the IAM roles in an instance profile. */
export async function rolesOfProfile(
  external: FetchContext,
  account: Account,
  profileArn: string,
): Promise<readonly string[]> {
  const arn = parseArn(profileArn);
  if (typeof arn === 'string') throw new Fault(arn);
  const profile = await lookUp(external, account, arn);
  return itemsAt(profile, 'Roles', 'member').map((role) => textAt(role, 'Arn'));
}

/** Looks up an EC2 instance, and throws unless it is running. `startTime` is ms since 1970, if known. */
export async function runningInstance(
  external: FetchContext,
  account: Account,
  region: string,
  id: string,
  startTime?: number,
): Promise<Instance> {
  const ec2 = await clientIn(external, account, 'ec2', region);
  const response = await ec2('DescribeInstances', { InstanceId: [id] }).catch((failure: unknown) => {
    if (!(failure instanceof AwsFailure)) throw failure;
    const reason = `error fetching description for instance ID "${id}": ${failure.message}`;
    const isLag = failure.code === 'InvalidInstanceID.NotFound' && mayLag(external.env, startTime);
    throw isLag || isAwsOutage(failure) ? new Outage(reason) : new Fault(reason);
  });
  const [reservation] = itemsAt(response, 'reservationSet', 'item');
  const found = itemsAt(reservation, 'instancesSet', 'item').find((one) => textAt(one, 'instanceId') === id);
  if (found === undefined || textAt(reservation, 'ownerId') !== account.id)
    throw new Fault(`account ${account.id} has no instance ${id}`);
  const state = textAt(found, 'instanceState', 'name');
  if (state !== 'running')
    throw new (state === 'pending' ? Outage : Fault)("instance is not in 'running' state");
  return {
    id,
    accountId: account.id,
    region,
    imageId: textAt(found, 'imageId'),
    vpcId: textAt(found, 'vpcId'),
    subnetId: textAt(found, 'subnetId'),
    profileArn: textAt(found, 'iamInstanceProfile', 'arn'),
    tags: new Map(itemsAt(found, 'tagSet', 'item').map((tag) => [textAt(tag, 'key'), textAt(tag, 'value')])),
  };
}

async function lookUp(external: FetchContext, account: Account, arn: Arn): Promise<unknown> {
  const kind = LOOKUPS[arn.type];
  const iam = await clientIn(external, account, 'iam', partitionNamed(arn.partition).iamRegion);
  const found = fieldOf(await iam(`Get${kind}`, { [`${kind}Name`]: arn.name }), kind);
  if (textAt(found, 'Arn').startsWith(accountPrefix(arn))) return found;
  throw new Fault(`IAM returned a principal that is not in account ${arn.accountId}`);
}

/** Returns a client for a service in the account. Throws Fault if the credentials belong to another account. */
async function clientIn(
  external: FetchContext,
  account: Account,
  service: AwsService,
  region: string,
): Promise<AwsClient> {
  const { config, root, stsRole } = account;
  const sessions = sessionsOf(external.instance);
  const key = toHex(external.env.crypto.sha256(utf8(JSON.stringify([config, root.keys, stsRole]))));
  let session = sessions.get(key);
  if (session === undefined || session.until <= external.env.clock.monotonic()) {
    session = await newSession(external, account, region);
    sessions.set(key, session, 1);
  }
  if (session.accountId !== account.id) {
    throw new Fault(
      stsRole === undefined
        ? `no STS configuration found for account ID "${account.id}"`
        : `the STS role for account ID "${account.id}" is in another account`,
    );
  }
  const { keys } = session;
  if (keys === undefined) return ownClient(external, account, service, region);
  return awsClient(external, { ...accessOf(config, service, region), keys });
}

/** Returns a client that signs with the mount's own access key, without assuming a role. */
function ownClient(
  external: FetchContext,
  { config, root }: Account,
  service: AwsService,
  region: string,
): AwsClient {
  return withRootKey(external, root, accessOf(config, service, region), async () => root);
}

async function newSession(external: FetchContext, account: Account, region: string): Promise<Session> {
  const { stsRole } = account;
  const sts = ownClient(external, account, 'sts', region);
  const until = external.env.clock.monotonic() + SESSION_REUSE_MS;
  if (stsRole === undefined)
    return { accountId: textAt(await sts('GetCallerIdentity'), 'Account'), keys: undefined, until };
  const response = await sts('AssumeRole', {
    RoleArn: stsRole.arn,
    RoleSessionName: 'holdfast-auth',
    ExternalId: stsRole.externalId || undefined,
  });
  const keys = keysIn(response, 'Credentials');
  return { accountId: textAt(response, 'AssumedRoleUser', 'Arn').split(':')[4] ?? '', keys, until };
}
