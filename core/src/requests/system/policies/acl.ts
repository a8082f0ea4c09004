/** sys/policies/acl and sys/policies/acl/{name}. */

import { sysPoliciesAcl, sysPoliciesAclName } from '@holdfast/api/endpoints/sys-policies';
import { decodeText, withoutBom } from '@holdfast/api/text';
import { undefinedOnError } from '@holdfast/api/values';
import { fromBase64Lines } from '../../../base/bytes.ts';
import { paceOf, runPaced } from '../../../base/pace.ts';
import { badRequest } from '../../../base/refusal.ts';
import { stopwatch } from '../../../base/stopwatch.ts';
import { rfc3339 } from '../../../base/time.ts';
import { NO_CONTENT, type Response, warnedWith200 } from '../../../model/logical/request.ts';
import { parseInTurn } from '../../../model/policy/compiled-policy.ts';
import { invisiblePathWarnings } from '../../../model/policy/invisible-paths.ts';
import {
  deletePolicy,
  getPolicy,
  listLivePolicies,
  type PolicySettings,
  putPolicy,
  type StoredPolicy,
  versionOf,
} from '../../../model/policy/policies.ts';
import { systemRoute } from '../../kernel/core.ts';
import { refuseAmbiguous } from '../../kernel/validation/strict-parsing.ts';
import {
  checkVersion,
  givenSettings,
  type PolicyCall,
  patchedSettings,
  resetWarnings,
  shownSettings,
} from './acl-settings.ts';

export const policiesAclRoute = systemRoute(sysPoliciesAcl, {
  list: async ({ tx, env }) => ({ data: { keys: await listLivePolicies(tx, env.clock.now(), paceOf(env)) } }),
});

export const policiesAclNameRoute = systemRoute(sysPoliciesAclName, {
  read: async (call) => {
    const { tx, fields, env } = call;
    const policy = await getPolicy(tx, fields.name, env.clock.now());
    return policy === undefined
      ? {}
      : { data: { name: policy.name, policy: policy.text, ...shownSettings(call, policy) } };
  },
  update: (call) => writePolicy(call, call.fields.policy),
  patch: patchPolicy,
  delete: removePolicy,
});

/** The name in lower case. Refusal 400 when there is none. */
function checkedName(name: string): string {
  const lower = name.toLowerCase();
  if (lower === '') throw badRequest('policy name must be provided in the URL');
  return lower;
}

/** The text, out of its base64 form when it has one. Refusal 400 when it is missing. */
export function policyText(given: string | undefined): string {
  if (given === undefined || given === '') throw badRequest("'policy' parameter not supplied or empty");
  // Tools that write base64 break its lines.
  const bytes = fromBase64Lines(given);
  if (bytes === undefined) return withoutBom(given);
  return undefinedOnError(() => decodeText(bytes)) ?? given;
}

/** Stores a policy. Returns 204, or 200 with warnings. */
export async function writePolicy(
  call: PolicyCall,
  given: string | undefined,
  remarks: readonly string[] = [],
): Promise<Response> {
  const { tx, fields, env } = call;
  const [name, text, now] = [checkedName(fields.name), policyText(given), env.clock.now()];
  const before = await getPolicy(tx, name, now);
  checkVersion(fields, before);
  const settings = givenSettings(fields, before, now);
  const warnings = await storeVersion(call, before, text, settings);
  const renamed = fields.name === name ? [] : [`policy name was converted to ${name}`];
  return warnedWith200(
    [...renamed, ...remarks, ...warnings],
    [...resetWarnings(fields, before, settings), ...(await invisibleIn(call, text))],
  );
}

export async function removePolicy({ tx, fields, env }: PolicyCall): Promise<Response> {
  tx.afterCommit(stopwatch(env, 'vault.policy.delete_policy'));
  await deletePolicy(tx, checkedName(fields.name));
  return NO_CONTENT;
}

/** Patches a policy, with OpenBao's status codes. */
async function patchPolicy(call: PolicyCall): Promise<Response> {
  const { tx, fields, env } = call;
  const now = env.clock.now();
  const before = await getPolicy(tx, checkedName(fields.name), now);
  if (before === undefined) throw badRequest('policy not found');
  checkVersion({ ...fields, cas_required: false }, before);
  const text = fields.policy === undefined ? before.text : policyText(fields.policy);
  const warnings = await storeVersion(call, before, text, patchedSettings(fields, before, now));
  const invisible = await invisibleIn(call, text);
  return { status: 200, data: null, warnings: [...warnings, ...invisible] };
}

function invisibleIn({ core, tx, env }: PolicyCall, text: string): Promise<readonly string[]> {
  return parseInTurn(core.memory, tx.namespace, text, () =>
    runPaced(invisiblePathWarnings(text), paceOf(env)),
  );
}

/** Stores a new version, and returns the warnings about its text. */
async function storeVersion(
  { tx, fields, env, core, useFeature }: PolicyCall,
  before: StoredPolicy | undefined,
  text: string,
  settings: PolicySettings,
): Promise<readonly string[]> {
  tx.afterCommit(stopwatch(env, 'vault.policy.set_policy'));
  const warnings = await putPolicy(tx, fields.name, text, {
    pace: paceOf(env),
    memory: core.memory,
    settings: { ...settings, version: versionOf(before) + 1, modified: rfc3339(env.clock.now()) },
    useFeature,
  });
  // An import names the semantics of the server that has accepted the text.
  refuseAmbiguous(core.config, warnings, text === before?.text || Boolean(fields.semantics));
  return warnings;
}
