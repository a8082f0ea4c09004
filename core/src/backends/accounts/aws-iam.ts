/** Calls to IAM that the AWS secrets engine and the AWS auth method share. */
import {
  AwsFailure,
  type AwsKeys,
  type AwsParameters,
  type AwsResponse,
  hasAwsCode,
  isAwsOutage,
} from '../../base/aws.ts';
import { OUTAGE_STATUS } from '../../base/outage.ts';
import { itemsAt, textAt } from '../../base/parsed.ts';
import type { Refusal } from '../../base/refusal.ts';
import type { AwsClient } from '../../model/logical/aws-client.ts';

export type ListedKey = { readonly id: string; readonly createTime: number };

/** A page of users with the longest names and paths stays below the limit of a response. */
const ITEMS_PER_PAGE = 500;
/** An account has up to 5,000 users. */
const PAGES_MAX = 200;

/** Returns every item of the paginated list `field` of an IAM action. */
export async function listAll(
  iam: AwsClient,
  action: string,
  parameters: AwsParameters,
  field: string,
): Promise<readonly unknown[]> {
  const items: unknown[] = [];
  let Marker: string | undefined;
  for (let page = 0; page < PAGES_MAX; page++) {
    const response = await iam(action, { ...parameters, MaxItems: ITEMS_PER_PAGE, Marker });
    items.push(...itemsAt(response, field, 'member'));
    if (textAt(response, 'IsTruncated') !== 'true') return items;
    Marker = textAt(response, 'Marker');
  }
  throw new AwsFailure('refused', `${action} has more than ${PAGES_MAX} pages`);
}

/** Lists a user's access keys, oldest first. */
export async function listKeys(iam: AwsClient, UserName: string): Promise<readonly ListedKey[]> {
  return (await listAll(iam, 'ListAccessKeys', { UserName }, 'AccessKeyMetadata'))
    .map((key) => ({
      id: textAt(key, 'AccessKeyId'),
      createTime: Date.parse(textAt(key, 'CreateDate')) || 0,
    }))
    .sort((a, b) => a.createTime - b.createTime);
}

/**
 * Creates an access key. Given `priorIds`, the user's existing keys, an attempt whose response was lost is retried after its key
 * is deleted.
 */
export async function createKey(
  iam: AwsClient,
  UserName: string,
  priorIds: readonly string[] | undefined,
): Promise<AwsKeys> {
  const deleteLost =
    priorIds &&
    (async () => {
      for (const { id } of await listKeys(iam, UserName))
        if (!priorIds.includes(id)) await deleteKey(iam, UserName, id);
    });
  return keysIn(await iam('CreateAccessKey', { UserName }, deleteLost), 'AccessKey');
}

/** Deletes an access key. Returns false if IAM does not know it: it is already deleted, or too new. */
export async function deleteKey(iam: AwsClient, UserName: string, AccessKeyId: string): Promise<boolean> {
  return (await iam('DeleteAccessKey', { UserName, AccessKeyId }).catch(ignoreNoSuchEntity)) !== undefined;
}

/** Returns the HTTP status to report for a request that failed at AWS. */
export function awsStatus(failure: AwsFailure): number {
  return isAwsOutage(failure) ? OUTAGE_STATUS : 400;
}

/** Extracts the access key from an IAM or STS response. Throws AwsFailure if it has none. */
export function keysIn(response: AwsResponse, field: 'AccessKey' | 'Credentials'): AwsKeys {
  const [accessKeyId = '', secretAccessKey = '', sessionToken] = [
    'AccessKeyId',
    'SecretAccessKey',
    'SessionToken',
  ].map((name) => textAt(response, field, name));
  if (accessKeyId === '' || secretAccessKey === '')
    throw new AwsFailure('lost', 'the response has no access key');
  return { accessKeyId, secretAccessKey, ...(sessionToken && { sessionToken }) };
}

export function ignoreNoSuchEntity(error: unknown): undefined {
  if (hasAwsCode(error, 'NoSuchEntity')) return undefined;
  throw error;
}

/** Returns a `catch` handler that prefixes the reason of an AwsFailure with `what`. */
export function explained(what: string): (error: unknown) => never {
  return (error) => {
    throw error instanceof AwsFailure
      ? new AwsFailure(error.kind, `${what}: ${error.message}`, error.code)
      : error;
  };
}

/** Returns a `catch` handler that converts an AwsFailure to a Refusal, using `refusal`. */
export function refusedAs(refusal: (reason: string, status: number) => Refusal): (error: unknown) => never {
  return (error) => {
    throw error instanceof AwsFailure ? refusal(error.message, awsStatus(error)) : error;
  };
}
