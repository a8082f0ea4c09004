/** Checks, against this node's data, whether a token can do what the runbook requires of the on-call token. */

import { TOKEN } from '@holdfast/api/checks';
import { THRESHOLDS } from '@holdfast/api/conditions/condition';
import type { NodeCheck } from '@holdfast/api/doctor/report';
import {
  ON_CALL,
  ON_CALL_FAILOVER,
  ON_CALL_FAILOVER_NEEDS,
  ON_CALL_NEEDS,
  onCallRoleOf,
} from '@holdfast/api/operator-policies';
import { isPortable } from '@holdfast/api/survey/token-rule';
import { utc } from '@holdfast/api/time';
import type { Caller } from '../../../model/logical/context.ts';
import type { Acl } from '../../../model/policy/acl.ts';
import { isGranted } from '../../dr/operation-token.ts';
import { finding } from '../findings/table.ts';

const FAILOVER = {
  operation: 'update',
  path: 'sys/replication/dr/failover',
  body: {},
  wrapTtlMs: undefined,
} as const;

/** Whether the caller's token also works on a DR secondary. A DR operation token, which has no `Caller`, does not. */
export function hasPortableToken(caller: Caller | undefined): boolean {
  return isPortable(caller && { type: caller.token.type, orphan: caller.token.parent === '' });
}

/** Checks the caller's own token as the on-call token. `caller` is undefined with a DR operation token. */
export function ownTokenChecks(caller: Caller | undefined, now: number): readonly NodeCheck[] {
  return hasPortableToken(caller) ? onCallTokenChecks(caller, now) : [finding('token-not-given')];
}

/** Checks the on-call token. `holder` is undefined if this node does not accept it. */
export function onCallTokenChecks(holder: Caller | undefined, now: number): readonly NodeCheck[] {
  if (holder === undefined) return [finding('token-invalid')];
  const { token, acl, policies } = holder;
  const role = onCallRoleOf(policies) ?? ON_CALL;
  if (!hasPortableToken(holder))
    return [finding('token-not-portable', { role, isBatch: token.type === 'batch' })];
  const { expireTime } = token;
  const end = expireTime === undefined ? 'does not expire' : `expires at ${utc(expireTime)}`;
  const expiresSoon = expireTime !== undefined && expireTime - now < THRESHOLDS.tokenSeconds * 1000;
  const findings = [
    ...(expiresSoon ? [finding('token-expiring', { role, expireTime })] : []),
    ...rightsChecks(acl, role),
  ];
  const covered = role === ON_CALL_FAILOVER ? 'failover and rejoin, but no restore' : 'the runbook';
  return findings.length > 0 ? findings : [TOKEN.go(`The token covers ${covered}, and ${end}.`)];
}

/**
 * Appends the token's checks. If they pass, it drops the warning about unused recovery keys, which readiness gives only because
 * it cannot know whether a batch token was prepared.
 */
export function withTokenChecks(
  checks: readonly NodeCheck[],
  tokenChecks: readonly NodeCheck[],
): readonly NodeCheck[] {
  const isPrepared = tokenChecks.every(({ state }) => state === 'go');
  return [...checks.filter(({ code }) => !(isPrepared && code === 'recovery-keys-untested')), ...tokenChecks];
}

function rightsChecks(acl: Acl, role: string): readonly NodeCheck[] {
  const needs = role === ON_CALL_FAILOVER ? ON_CALL_FAILOVER_NEEDS : ON_CALL_NEEDS;
  const gaps = needs.flatMap(({ task, path, samplePath, capabilities }) => {
    const granted = acl.capabilities(samplePath);
    const lacking = acl.root ? [] : capabilities.filter((capability) => !granted.includes(capability));
    return lacking.length === 0 ? [] : [{ task, path, lacking }];
  });
  if (gaps.length === 0) return [];
  return [
    finding(isGranted(acl, FAILOVER, false) ? 'token-lacks-rights' : 'token-cannot-fail-over', {
      role,
      gaps,
    }),
  ];
}
