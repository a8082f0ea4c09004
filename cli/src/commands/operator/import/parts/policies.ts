/**
 * Imports ACL policies and password policies from the source server. Each ACL policy gets the semantics (evaluation rules) of the
 * product that it comes from. A section is the items of one kind.
 */
import { API_LEVEL_FIRST, isFirstLevel } from '@holdfast/api/api-level';
import { sysPoliciesAclName, sysPoliciesPasswordName } from '@holdfast/api/endpoints/sys-policies';
import { isSet } from '@holdfast/api/import-rule';
import { type PolicySemantics, vaultSemantics } from '@holdfast/api/policy-semantics';
import { mapOf, type TreeMap, textOf, textsOf } from '../../../../output/tree.ts';
import { plus, without } from '../fields.ts';
import { checkDefaultPolicy } from '../operators.ts';
import { ACL } from '../policy-rules.ts';
import type { ImportContext, Item, Section } from '../section.ts';
import { ItemFailure, type Server } from '../server.ts';
import { bodyOf, namedSection, readListed } from '../settings.ts';

const FOLDER = 'policies/acl/';
/** Built-in policies that cannot be written. */
const FIXED_POLICIES: readonly string[] = ['root', 'response-wrapping', 'control-group'];
const FEATURE = 'policy-settings';
const REVISION = ['modified', 'version'];
/** With this query, sys/health answers 200 on a standby node too. */
const ANY_NODE = { standbyok: 'true', perfstandbyok: 'true' };

export function* policies(context: ImportContext): Iterable<Section> {
  let sourceSemantics: Promise<PolicySemantics | undefined> | undefined;
  yield {
    folder: FOLDER,
    names: async () => (await context.source.list(ACL)).filter((name) => !FIXED_POLICIES.includes(name)),
    async load(name) {
      const policy = await readListed(context, FOLDER + name);
      if (policy === undefined) return undefined;
      if (context.fromHoldfast || policy.has('closed'))
        return itemOf(context, name, comparedFields(policy), 'holdfast');
      if (policy.has('version')) return itemOf(context, name, without(policy, REVISION), 'openbao');
      sourceSemantics ??= semanticsOf(context.source);
      const semantics = await sourceSemantics;
      if (semantics === undefined)
        context.report.note(
          ACL + name,
          'sys/health or sys/version-history is not readable, so the source product is unknown; if it is Vault, write the policy with semantics=vault',
        );
      return itemOf(context, name, policy, semantics ?? 'holdfast');
    },
    async present(name) {
      const policy = await context.target.read(ACL + name);
      return policy && comparedFields(policy);
    },
    isBuiltIn: (name) => name === 'default',
  };
  yield namedSection(context, sysPoliciesPasswordName);
}

/**
 * Returns the item for an ACL policy. The semantics are not part of `content`, so a policy that an older version imported stays
 * as it is until the source changes it.
 */
async function itemOf(
  context: ImportContext,
  name: string,
  content: TreeMap,
  semantics: PolicySemantics,
): Promise<Item> {
  const { target, report, holds } = context;
  const [path, text] = [ACL + name, textOf(content.get('policy'))];
  const { inspectPolicy } = await import('@holdfast/server/inspect');
  const { unenforced, differences } = inspectPolicy(text, semantics);
  if (unenforced.length > 0)
    throw new ItemFailure(
      `Holdfast cannot enforce ${unenforced.join(', ')}; remove it from the policy on the source server`,
    );
  const restricts = isSet(content.get('expiration')) || content.get('cas_required') === true;
  if (restricts && !(await obeysSettings(target)))
    throw new ItemFailure('this server would ignore its expiration or cas_required; upgrade this server');
  if (holds.operators && name === 'default') await checkDefaultPolicy(holds.operators, target, text);
  const body = plus(bodyOf(context, sysPoliciesAclName, path, content), {
    semantics: content.get('semantics') ?? semantics,
  });
  for (const note of differences) report.note(path, note);
  return {
    content,
    async write(present) {
      const needsCas = [content, present].some((one) => one?.get('cas_required') === true);
      const cas = needsCas ? ((await target.read(path))?.get('version') ?? -1) : undefined;
      // A write that omits the expiration keeps it.
      const ttl = isSet(present?.get('expiration')) && !isSet(content.get('expiration')) ? 0 : undefined;
      return target.write(path, plus(body, { cas, ttl }));
    },
  };
}

/**
 * Whether the target enforces a policy's `expiration` and `cas_required`. A server that reports the oldest API level shows no
 * version of an ordinary policy, so its features are read instead.
 */
async function obeysSettings(target: Server): Promise<boolean> {
  if ((await target.read(`${ACL}default`))?.has('version') !== false) return true;
  const features = await target.root().visible('sys/features');
  return mapOf(features.get('in_use')).has(FEATURE) || textsOf(features.get('available')).includes(FEATURE);
}

/**
 * Returns the fields of a policy that are compared. A policy without settings looks as older versions showed it, so that their
 * journals still match.
 */
function comparedFields(policy: TreeMap): TreeMap {
  const unset = [...policy.keys()].filter((name) => policy.get(name) === false);
  return without(policy, policy.has('semantics') ? REVISION : [...REVISION, ...unset]);
}

/** Whether the source is Holdfast. Unlike `fromHoldfast`, it also detects release 0.1.0, and works for a token without sudo. */
export async function isSourceHoldfast({ fromHoldfast, source }: ImportContext): Promise<boolean> {
  return (
    fromHoldfast ||
    (await source.visible(`${ACL}default`)).has('closed') ||
    (await semanticsOf(source)) === 'holdfast'
  );
}

/** Returns the policy semantics of the source. Undefined when the server does not show which product it is. */
async function semanticsOf(source: Server): Promise<PolicySemantics | undefined> {
  const version = textOf((await source.read('sys/seal-status'))?.get('version'));
  try {
    // The first releases of OpenBao 2 show no policy versions.
    if (/^2\.[\d.]+$/.test(version))
      return (await source.root().read('sys/health', ANY_NODE))?.has('enterprise') === false
        ? 'openbao'
        : 'vault';
    if (isFirstLevel(version) && (await namesReleases(source))) return 'holdfast';
    if (version !== API_LEVEL_FIRST) return vaultSemantics(version);
    return (await source.root().list('sys/version-history')).includes(version) ? 'vault' : 'holdfast';
  } catch (error) {
    if (!(error instanceof ItemFailure)) throw error;
    return undefined;
  }
}

/**
 * Whether the version history names Holdfast's releases. At the first API level, nothing in an ordinary policy distinguishes it
 * from Vault.
 */
async function namesReleases(source: Server): Promise<boolean> {
  const history = await source.root().visible('sys/version-history', { list: 'true' });
  return [...mapOf(history.get('key_info')).values()].some((level) => mapOf(level).has('releases'));
}
