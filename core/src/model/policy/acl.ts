/** The compiled policies of one caller. `policy/compile.ts` builds it. */

import type { OperationName } from '@holdfast/api';
import type { Charge } from '../../base/charge.ts';
import type { Namespace } from '../../base/namespace.ts';
import type { Parameter } from './parameters.ts';
import type { Permissions } from './permissions.ts';

export type Capability =
  | 'create'
  | 'read'
  | 'update'
  | 'delete'
  | 'list'
  | 'scan'
  | 'patch'
  | 'sudo'
  | 'deny'
  | 'root'
  | 'subscribe'
  | 'recover';

/** A request path for an ACL check, with how its handler interprets it. */
export type AccessPath = {
  /** Full request path, LIST with trailing slash. */
  readonly path: string;
  /** Set where `path` has case-insensitive names: converts a rule's segment number `at` to the spelling of `path`. */
  readonly spelling?: ((segment: string, at: number) => string) | undefined;
  /** The client added a slash that the handler ignores. A more specific rule for the path with it decides. */
  readonly hasSlash?: boolean;
  /** Other paths that have the same effect as this request. A denial of one refuses it, unless that rule also matches `path`. */
  readonly equivalents?: readonly EquivalentPath[];
};

export type EquivalentPath = Pick<AccessPath, 'path' | 'spelling'> & {
  /** A denial counts only when it has at least this many characters before its first wildcard. */
  readonly literalMin: number;
  /** The number of leading segments that name namespaces. They do not count towards `literalMin`. */
  readonly depth?: number;
};

/** A request, as the ACL checks it. */
export type AccessRequest = AccessPath & {
  readonly operation: OperationName | 'create' | 'recover' | 'scan';
  readonly body: Readonly<Record<string, unknown>>;
  /** Replaces `body`: the parameters, with how the handler reads them. Called only for rules with parameter constraints. */
  readonly parameters?: () => readonly Parameter[];
  readonly wrapTtlMs: number | undefined;
  /** Set if the request is a PATCH of an ACL policy. */
  readonly patchesPolicy?: boolean;
};

export type AccessDecision = {
  readonly allowed: boolean;
  readonly sudo: boolean;
};

/** `namespace` is absent for a policy of the Acl's own namespace. */
export type GrantingPolicy = { readonly name: string; readonly namespace?: Namespace };

/** Each method is one metered evaluation, and throws a Refusal if it takes too many steps. Only `grantingPolicies` never does. */
export interface Acl {
  readonly root: boolean;
  /** Memory that it does not share with other callers. */
  readonly ownBytes?: number;
  /** The times at which some of its rules expire, ascending. The Acl is out of date from the first of them. */
  readonly expiries?: readonly number[] | undefined;
  /** Returns whether the request is allowed, and whether its rule has `sudo`. */
  decide(request: AccessRequest): AccessDecision;
  /** The policies whose rule grants what `decide` allows: what audit lines show. */
  grantingPolicies(request: AccessPath & Pick<AccessRequest, 'operation'>): readonly GrantingPolicy[];
  /** Whether an explicit `deny` holds for the path. False when no rule matches. */
  denies(path: AccessPath): boolean;
  /** The path of the rule that decides, as its policy has it; undefined when no rule matches. */
  rulePath(path: string): string | undefined;
  /** The permissions of the rule that decides, or the denial of an equivalent path. */
  permissions(path: AccessPath): Permissions | undefined;
  /** The paths of all rules, with their wildcards. */
  rulePaths(): readonly string[];
  /** Returns the capabilities on a path as sys/capabilities shows them, sorted; `["deny"]` when none, `["root"]` for root. */
  capabilities(path: string | AccessPath): readonly Capability[];
  /** Whether anything at or below `prefix` (a mount's path with its slash) is granted: what UI mount lists show. */
  reaches(prefix: string): boolean;
  /** Whether the rule for the path has `subscribe`, the type among its `subscribe_event_types`, and `list` where that is needed. */
  allowsEvent(path: string, type: string): boolean;
  /** The paths of the rules with `subscribe`, with their wildcards. */
  subscribable(): readonly string[];
  /**
   * This Acl without the policies that come from groups outside of `namespace` and its ancestors. Those of the token's own
   * namespace stay.
   */
  grantedFrom(namespace: Namespace | undefined): Acl;
  /** This Acl for one request, which is charged for its evaluations. */
  chargedTo(charge: Charge): Acl;
  /** Every rule as sys/internal/ui/resultant-acl shows them: prefixes without their `*`. */
  resultant(): ResultantAcl;
}

export type ResultantAcl = {
  readonly root: boolean;
  readonly exact_paths: Readonly<Record<string, { readonly capabilities: readonly Capability[] }>>;
  readonly glob_paths: Readonly<Record<string, { readonly capabilities: readonly Capability[] }>>;
};
