/** Mutants of the rule that data returns only where it was written, and under the restrictions that it had. Generated histories detect them. */
import { HISTORIES, type Mutant } from '../src/mutants/mutant.ts';

const RULE = 'requests/kernel/provenance.ts';
const PUT_BACK = 'requests/system/replication/put-back';
const PREREQUISITES = `${PUT_BACK}/prerequisites.ts`;
const ACCESS = `${PUT_BACK}/revived-access.ts`;
const RECOVERY = 'requests/system/recovery';

const EDITS: readonly Mutant[] = [
  {
    name: 'data-returns-anywhere',
    file: RULE,
    find: 'return !origins.some((origin) => sameLocation(origin, destination));',
    replace: 'return false;',
    breaks: 'data follows its mount to a path where it never was',
  },
  {
    name: 'data-returns-unrestricted',
    file: RULE,
    find: 'if (!isDisplaced(data)) return data.lacks;',
    replace: 'if (!isDisplaced(data)) return undefined;',
    breaks: 'data returns before the restrictions that governed it',
  },
  {
    name: 'no-data-returns',
    file: RULE,
    find: 'if (!isDisplaced(data)) return data.lacks;',
    replace: "if (!isDisplaced(data)) return 'refused';",
    breaks: 'every put-back and recovery needs an administrator',
  },
  {
    name: 'anybody-names-the-destination',
    file: RULE,
    find: 'if (caller.acl.root) return true;',
    replace: 'return true;',
    breaks: 'a token without rights over both places overrides the rule',
  },
  {
    name: 'move-carries-later-writes',
    file: `${PUT_BACK}/admission.ts`,
    find: '(await this.#writesSince.mayInclude(mount))',
    replace: 'false',
    breaks: 'a lost move takes along what clients have written since the failover',
  },
  {
    name: 'later-move-is-overlooked',
    file: `${PUT_BACK}/origins.ts`,
    find: 'moves.find((one) => isSince(this.#set, one))',
    replace: 'undefined',
    breaks: 'lost writes follow a mount that was moved after the failover',
  },
  {
    name: 'secret-ignores-lost-policy',
    file: ACCESS,
    find: "return store.read((tx) => excessOf(tx, restriction.source, 'here', this.#pace));",
    replace: 'return [];',
    breaks: 'a secret returns under a policy that had been narrowed before it was written',
  },
  {
    name: 'secret-ignores-lost-revocation',
    file: ACCESS,
    find: 'if (!acl?.reaches(mount.path)) return undefined;',
    replace: 'return undefined;',
    breaks: 'a revived token reads what was written after its revocation',
  },
  {
    name: 'secret-ignores-lost-login',
    file: ACCESS,
    find: 'return store.read((tx) => rangesOf(inNamespace(tx, login.namespace), names, this.#pace));',
    replace: 'return [];',
    breaks: 'a revived user reads what was written after it was deleted or demoted',
  },
  {
    name: 'login-ignores-lost-policy',
    file: PREREQUISITES,
    find: "names === 'any' || names.includes(name)",
    replace: 'false',
    breaks: 'a user returns with a wider version of its policy than it ever had',
  },
  {
    name: 'grant-ignores-lost-disable',
    file: PREREQUISITES,
    find: 'if (path !== undefined && overlapsAny(ranges, folderRange(path))) yield restriction;',
    replace: '',
    breaks: 'a grant returns over a mount that had been moved or disabled before it',
  },
  {
    name: 'policy-ignores-lost-holder',
    file: PREREQUISITES,
    find: "yield* [...(byPolicy.get(policyOf(write)?.name ?? '') ?? []), ...ofAny];",
    replace: '',
    breaks: 'a policy is widened for a token or user that had been removed before',
  },
  {
    name: 'successor-gets-old-policies',
    file: `${RECOVERY}/provenance.ts`,
    find: 'await admitLaterHolders(run, mounts, later, below);',
    replace: '',
    breaks: 'a recovery gives the policies of a deleted user to a later user of the same name',
  },
  {
    name: 'item-follows-moved-mount',
    file: `${RECOVERY}/item-rights.ts`,
    find: 'await admitRecovery(requester, { origins,',
    replace: 'await admitRecovery(requester, { origins: [mounts.now],',
    breaks: 'an item is recovered at the path that its mount got later',
  },
  {
    name: 'later-keys-return-at-old-path',
    file: `${RECOVERY}/provenance.ts`,
    find: 'await admitLaterLocations(run, mounts, later);',
    replace: '',
    breaks: 'a recovered mount has the keys that it got at another path',
  },
  {
    name: 'later-keys-get-old-policies',
    file: `${RECOVERY}/provenance.ts`,
    find: 'if (newest === 0) return undefined;',
    replace: 'if (newest >= 0) return undefined;',
    breaks: 'a recovered namespace has later keys under its earlier policies',
  },
  {
    name: 'recovery-lifts-a-lock',
    file: `${RECOVERY}/whole-namespace.ts`,
    find: 'lock ? { ...now, lock } : now',
    replace: 'now',
    breaks: 'a namespace that was locked after the snapshot returns unlocked',
  },
];

export const PROVENANCE_MUTANTS: readonly Mutant[] = EDITS.map((mutant) => ({
  ...mutant,
  profile: HISTORIES,
}));
