/**
 * Holds back (refuses to import) items that would be less restricted on this server than on the source, the Vault or OpenBao
 * being imported. Some restrictions are stored apart from the item that they restrict: login MFA, Sentinel, a policy that denies,
 * a revocation list. When one of them is not imported, the items that it covers are held back. An operator who accepts the loss
 * excludes the restriction.
 */

import { isSet } from '@holdfast/api/import-rule';
import { mapOf, type TreeMap, textOf, textsOf } from '../../../output/tree.ts';
import { checkGrants, type Operators } from './operators.ts';
import type { Report } from './report.ts';
import { isExcluded, type Run } from './section.ts';
import { ItemFailure } from './server.ts';

const ENFORCEMENTS = 'identity/mfa/login-enforcement/';
const ENDPOINT_POLICIES = 'sys/policies/egp/';
const NAMESPACES = 'sys/namespaces/';
const ACL = 'sys/policies/acl/';
const ENTITIES = 'identity/entity/id/';
const GROUPS = 'identity/group/id/';

/** Mounts that every server has. Access to them is granted only by ACL policies. */
const BUILT_IN: readonly string[] = ['sys/', 'identity/', 'cubbyhole/', 'auth/token/'];

/** The path prefixes of one namespace that are held back, each with the missing restriction that is the cause. */
export class Holds {
  /** The operators' access to protect. Set only in the root namespace of a generated deployment. */
  readonly operators: Operators | undefined;
  readonly #report: Report;
  /** Maps each held path prefix to the path of the missing restriction. */
  readonly #causes = new Map<string, string>();
  /** Like `#causes`, for what is held back in every descendant namespace. */
  readonly #inherited = new Map<string, string>();

  constructor(report: Report, operators?: Operators) {
    this.operators = operators;
    this.#report = report;
  }

  hold(prefix: string, cause: string): void {
    if (!this.#causes.has(prefix)) this.#causes.set(prefix, this.#report.fullPath(cause));
  }

  /** Holds back a prefix in the descendant namespaces, for a restriction that also applies there. */
  holdBelow(prefix: string, cause: string): void {
    if (!this.#inherited.has(prefix)) this.#inherited.set(prefix, this.#report.fullPath(cause));
  }

  /** Returns the holds of a child namespace. */
  below(report: Report): Holds {
    const holds = new Holds(report);
    for (const [prefix, cause] of this.#inherited) {
      holds.#causes.set(prefix, cause);
      holds.#inherited.set(prefix, cause);
    }
    return holds;
  }

  /** Throws ItemFailure when `path` is held back. */
  check(path: string): void {
    const cause = this.#causeOf(path);
    if (cause !== undefined) throw weakerWithout(cause);
  }

  /** Throws ItemFailure when a role, entity or group names a policy that is not imported: it may deny something. */
  checkPolicies(item: TreeMap): void {
    const names = ['token_policies', 'policies', 'allowed_policies'].flatMap((name) =>
      textsOf(item.get(name)),
    );
    if (this.operators) checkGrants(this.operators, item, names);
    const cause = names
      .flatMap((name) =>
        [ACL, 'sys/policies/rgp/'].flatMap((folder) => [folder + name.toLowerCase(), folder]),
      )
      .find((path) => this.#report.isMissing(path));
    if (cause !== undefined) throw weakerWithout(this.#report.fullPath(cause));
  }

  #causeOf(path: string): string | undefined {
    for (const [prefix, cause] of this.#causes) if (path.startsWith(prefix)) return cause;
    return undefined;
  }
}

/**
 * Holds back what Sentinel policies cover. Runs before anything is written. A restriction that cannot be read may cover
 * everything of its kind.
 */
export async function holdForSentinel(run: Run): Promise<void> {
  await holdEach(run, ENDPOINT_POLICIES, [''], (policy) => governedPaths(run, policy));
}

/**
 * Holds back the auth methods of descendant namespaces if an MFA enforcement was not imported, because it also covers logins
 * there. Runs before the child namespaces.
 */
export function holdDescendantsForMfa({ report, holds }: Run): void {
  const [missing] = report.isMissing('identity/') ? ['identity/'] : report.missingBelow(ENFORCEMENTS);
  if (missing !== undefined) holds.holdBelow('auth/', missing);
}

/**
 * Holds back all auth methods if the `default` policy was not imported, because nearly every token has it. Runs after the
 * policies.
 */
export function holdForDefaultPolicy({ report, holds }: Run): void {
  for (const path of [`${ACL}default`, ACL]) if (report.isMissing(path)) holds.hold('auth/', path);
}

/**
 * Holds back the auth methods of entities and groups that were not imported. A login would otherwise get a new entity: enabled,
 * and without the policies and groups of the old one. Runs after identity.
 */
export async function holdForIdentity(run: Run): Promise<void> {
  const { report, source, holds } = run;
  for (const path of report.missingBelow('identity/')) {
    if (['identity/', ENTITIES, GROUPS].includes(path)) holds.hold('auth/', path);
    else if (path.startsWith(ENTITIES) || path.startsWith(GROUPS)) {
      const mounts = await report.attempt(path, async () => {
        const item = mapOf(await source.read(path));
        const restricts = ['disabled', 'policies', 'group_ids', 'parent_group_ids'].some((name) =>
          isSet(item.get(name)),
        );
        return restricts ? mountsWith(run, await accessorsOf(run, new Set([path])), []) : [];
      });
      for (const mount of mounts ?? ['auth/']) holds.hold(mount, path);
    }
  }
}

/**
 * Holds back the auth methods that an MFA enforcement covers, unless it was imported with the entities and groups that it applies
 * to. Runs after identity.
 */
export async function holdForMfa(run: Run): Promise<void> {
  const { source, report, holds } = run;
  if (report.missingBelow('identity/').length === 0 || isExcluded(run, ENFORCEMENTS)) return;
  const names = report.isMissing(ENFORCEMENTS)
    ? undefined
    : await report.attempt(ENFORCEMENTS, () => source.list(ENFORCEMENTS));
  if (names === undefined) holds.hold('auth/', ENFORCEMENTS);
  for (const path of (names ?? [])
    .map((name) => ENFORCEMENTS + name)
    .filter((one) => !isExcluded(run, one))) {
    const isChecked = await report.attempt(path, async () => {
      await holdForEnforcement(run, path);
      return true;
    });
    if (!isChecked) holds.hold('auth/', path);
  }
}

async function holdEach(
  run: Run,
  folder: string,
  everything: readonly string[],
  covered: (item: TreeMap) => Promise<readonly string[]>,
): Promise<void> {
  const { source, report, holds } = run;
  if (isExcluded(run, folder)) return;
  const names = await report.attempt(folder, () => source.list(folder));
  if (names === undefined) for (const prefix of everything) holds.hold(prefix, folder);
  for (const path of (names ?? []).map((name) => folder + name).filter((path) => !isExcluded(run, path))) {
    const prefixes = await report.attempt(path, async () => covered(mapOf(await source.read(path))));
    for (const prefix of prefixes ?? everything) holds.hold(prefix, path);
  }
}

async function holdForEnforcement(run: Run, path: string): Promise<void> {
  const { source, report, holds } = run;
  const enforcement = mapOf(await source.read(path));
  const named = (name: string) => textsOf(enforcement.get(name));
  const subjects = new Set([
    ...named('identity_entity_ids').map((id) => ENTITIES + id),
    ...named('identity_group_ids').map((id) => GROUPS + id),
  ]);
  const subjectAccessors = await accessorsOf(run, subjects);
  const cause = [path, ...subjects].find((one) => report.isMissing(one));
  if (cause === undefined) return;
  const mounts =
    cause === path
      ? await mountsWith(
          run,
          [...named('auth_method_accessors'), ...subjectAccessors],
          named('auth_method_types'),
        )
      : await mountsWith(run, subjectAccessors, []);
  for (const mount of mounts) holds.hold(mount, cause);
}

/**
 * Returns the accessors of the auth methods with which these entities, and the members of these groups, log in. It adds the
 * members to `all`.
 */
async function accessorsOf({ source }: Run, all: Set<string>): Promise<readonly string[]> {
  const accessors = new Set<string>();
  // The loop also visits what it adds.
  for (const path of all) {
    const item = mapOf(await source.read(path));
    for (const alias of [item.get('aliases') ?? [], item.get('alias') ?? []].flat())
      accessors.add(textOf(mapOf(alias).get('mount_accessor')));
    for (const id of textsOf(item.get('member_entity_ids'))) all.add(ENTITIES + id);
    for (const id of textsOf(item.get('member_group_ids'))) all.add(GROUPS + id);
  }
  return [...accessors];
}

async function mountsWith(
  { source }: Run,
  accessors: readonly string[],
  types: readonly string[],
): Promise<readonly string[]> {
  return [...mapOf(await source.read('sys/auth'))]
    .filter(
      ([, row]) =>
        accessors.includes(textOf(mapOf(row).get('accessor'))) ||
        types.includes(textOf(mapOf(row).get('type'))),
    )
    .map(([path]) => `auth/${path}`);
}

/** Returns the mounts and child namespaces that a Sentinel policy applies to, each as a whole. */
async function governedPaths({ source }: Run, policy: TreeMap): Promise<readonly string[]> {
  if (policy.get('enforcement_level') === 'advisory') return [];
  const prefixes = textsOf(policy.get('paths')).map((path) => path.replace(/^\/|[*+].*/g, ''));
  const isGoverned = (mount: string) =>
    prefixes.some((prefix) => mount.startsWith(prefix) || prefix.startsWith(mount));
  const mounts = [
    ...mapOf(await source.read('sys/mounts')).keys(),
    ...[...mapOf(await source.read('sys/auth')).keys()].map((path) => `auth/${path}`),
  ];
  return [
    ...mounts.filter(isGoverned).map((mount) => (BUILT_IN.includes(mount) ? ACL : mount)),
    ...(await source.list(NAMESPACES)).filter(isGoverned).map((name) => NAMESPACES + name),
  ];
}

function weakerWithout(cause: string): ItemFailure {
  return new ItemFailure(
    `it would be less restricted without ${cause}, which was not imported; use -exclude=${cause} to accept that`,
  );
}
