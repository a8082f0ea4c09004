/** IAM policy documents, and the session policies that a role gives its STS credentials. */

import { isObject } from '@holdfast/api/values';
import { AwsFailure, type AwsParameters } from '../../../base/aws.ts';
import { tryParseJson } from '../../../base/json.ts';
import { itemsAt, textAt } from '../../../base/parsed.ts';
import type { AwsClient } from '../../../model/logical/aws-client.ts';
import { listAll } from '../../accounts/aws-iam.ts';
import type { Role } from './role.ts';

const POLICY_VERSION = '2012-10-17';

/** Strips the whitespace that counts against AWS's limits from a policy. Returns undefined unless it is a JSON object. */
export function compactPolicy(text: string): string | undefined {
  const document = text.replace(/^\uFEFF/, '');
  if (!isObject(tryParseJson(document))) return undefined;
  return document.replace(/("[^"\\]*(?:\\.[^"\\]*)*")|\s+/g, '$1');
}

/** `Policy` and `PolicyArns` of AssumeRole and GetFederationToken: those of the role, and of its groups as they are now. */
export async function sessionPolicies(iam: AwsClient, role: Role): Promise<AwsParameters> {
  const { iam_groups: groups = [], policy_document: own = '' } = role;
  const arns = new Set(role.policy_arns);
  const inline: string[] = [];
  for (const GroupName of groups) {
    for (const policy of await listAll(iam, 'ListAttachedGroupPolicies', { GroupName }, 'AttachedPolicies'))
      arns.add(textAt(policy, 'PolicyArn'));
    for (const name of await listAll(iam, 'ListGroupPolicies', { GroupName }, 'PolicyNames'))
      inline.push(
        textAt(await iam('GetGroupPolicy', { GroupName, PolicyName: String(name) }), 'PolicyDocument'),
      );
  }
  const Policy = inline.length === 0 ? own : combined([...inline.map(decoded), ...(own ? [own] : [])]);
  // A session without any policy would have every permission of its IAM role.
  if (groups.length > 0 && Policy === '' && arns.size === 0)
    throw new AwsFailure('refused', 'the iam_groups of the role have no policies');
  return { Policy: Policy || undefined, PolicyArns: [...arns].map((arn) => ({ arn })) };
}

/** A document that cannot be read fails the request: it may hold a Deny. */
function combined(documents: readonly string[]): string {
  const Statement = documents.flatMap((document) => {
    const statements = itemsAt(tryParseJson(document), 'Statement');
    if (statements.length === 0) throw new AwsFailure('refused', 'a policy document has no Statement');
    return statements;
  });
  return JSON.stringify({ Version: POLICY_VERSION, Statement });
}

/** IAM returns documents percent-encoded; compatible servers may not. */
function decoded(document: string): string {
  try {
    return tryParseJson(document) === undefined ? decodeURIComponent(document) : document;
  } catch {
    return '';
  }
}
