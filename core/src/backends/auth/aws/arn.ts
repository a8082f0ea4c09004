/** The ARNs of IAM principals, and the patterns that roles match them with. */

export type Arn = {
  readonly partition: string;
  readonly accountId: string;
  readonly type: 'user' | 'role' | 'assumed-role' | 'instance-profile';
  /** The name, without its IAM path. */
  readonly name: string;
  /** The session name of an assumed role, chosen by the caller. Empty otherwise. */
  readonly session: string;
};

const TYPES = ['user', 'role', 'assumed-role', 'instance-profile'] as const;
const NAME = /^[\w+=,.@-]{1,128}$/;

/** Parses the ARN of a principal, or returns a string that says why it is not one. */
export function parseArn(text: string): Arn | string {
  const parts = text.split(':');
  const [scheme, partition = '', service, , accountId = '', resource = ''] = parts;
  if (parts.length !== 6)
    return `unrecognized arn: contains ${parts.length} colon-separated parts, expected 6`;
  if (scheme !== 'arn') return 'unrecognized arn: does not begin with "arn:"';
  if (service !== 'iam' && service !== 'sts')
    return `unrecognized service: ${service}, not one of iam or sts`;
  const [first, ...rest] = resource.split('/');
  if (rest.length === 0) return `unrecognized arn: "${resource}" contains fewer than 2 slash-separated parts`;
  const type = TYPES.find((known) => known === first);
  if (type === undefined) return `unrecognized principal type: "${first}"`;
  const isSession = type === 'assumed-role';
  const [name = '', session = ''] = isSession ? rest : rest.slice(-1);
  if (!NAME.test(name) || (isSession && (rest.length !== 2 || !NAME.test(session))))
    return `unrecognized arn: "${resource}" is not the name of a principal`;
  return { partition, accountId, type, name, session };
}

/** Returns the ARN without path and session, which is the same for all sessions of a role. */
export function canonicalArn(arn: Arn): string {
  return `${accountPrefix(arn)}${arn.type === 'assumed-role' ? 'role' : arn.type}/${arn.name}`;
}

/** Returns the prefix shared by the ARNs of all principals of the account. */
export function accountPrefix({ partition, accountId }: Arn): string {
  return `arn:${partition}:iam::${accountId}:`;
}

export function isWildcard(pattern: string): boolean {
  return pattern.endsWith('*');
}

/** Whether `arn` matches one of the patterns. Only a trailing "*" is a wildcard. */
export function matchesArn(patterns: readonly string[], arn: string): boolean {
  return patterns.some((pattern) =>
    isWildcard(pattern) ? arn.startsWith(pattern.slice(0, -1)) : pattern === arn,
  );
}
