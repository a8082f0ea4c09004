/** Finds the rule for a storage key. Every key has one: the last rule names it as sys/raw does. */

import { namespacePath } from '../../../../base/namespace.ts';
import type { Collection, LostRule, PutBack, StaysLost } from '../../../../model/logical/lost-writes.ts';
import { firstUuid, type MountEntry, mountRequestPath } from '../../../../model/mounts/mount.ts';
import type { Core } from '../../../kernel/core.ts';
import { keyOfOwner, type LostOp, type Owner } from '../stranded/lost-changes.ts';
import { MEMBER_RULES } from './of-identity.ts';
import { mfaRules } from './of-mfa.ts';
import { mountRules } from './of-mounts.ts';
import { namespaceRules } from './of-namespaces.ts';
import { systemRules } from './of-system.ts';

/** `id` stays when the mount moves or is recovered, and differs for a mount that was made anew at the same path. */
export type Ruling = { readonly path: string } & (
  | { readonly way: 'rows'; readonly rule: PutBack; readonly id: string }
  | { readonly way: 'items'; readonly rules: readonly Collection[] }
  | { readonly way: 'none'; readonly rule: Omit<StaysLost, 'pathOf'> }
);

const UNKNOWN = {
  kind: 'entry',
  reason:
    'This version does not know these storage entries: sys/raw or a newer version wrote them. Upgrade, or write them again.',
};
const OF_REMOVED_MOUNT = {
  kind: 'mount',
  reason: 'These storage entries belong to a mount that this cluster has disabled.',
};

export class Rules {
  readonly #system: readonly LostRule[];
  readonly #identity: readonly LostRule[];
  readonly #known = new Map<Owner['backend'], readonly LostRule[]>();

  constructor(core: Core) {
    this.#identity = [...MEMBER_RULES, ...mfaRules(core)];
    this.#system = [...namespaceRules(core), ...mountRules(core), ...systemRules(core)];
  }

  of({ mount, backend }: Owner): readonly LostRule[] {
    if (mount.type === 'system') return this.#system;
    const rules = this.#known.get(backend) ?? [
      ...(backend?.putBack ?? []),
      ...(mount.type === 'identity' ? this.#identity : []),
    ];
    this.#known.set(backend, rules);
    return rules;
  }

  ruling({ owner, key, value }: Omit<LostOp, 'record'>): Ruling {
    if (owner === undefined) return { way: 'none', rule: OF_REMOVED_MOUNT, path: `sys/raw/${key}` };
    const { mount } = owner;
    const all = this.of(owner);
    const holds = (rule: LostRule): rule is Collection =>
      'items' in rule && rule.collectionOf(key) !== undefined;
    for (const rule of all) {
      if ('items' in rule) {
        if (holds(rule)) return { way: 'items', rules: all.filter(holds), path: apiPath(mount, rule.path) };
        continue;
      }
      const below = rule.pathOf(key, mount, value);
      if (below === undefined) continue;
      const path = apiPath(mount, below);
      return 'plan' in rule
        ? { way: 'rows', rule, path, id: `${firstUuid(mount)}/${below}` }
        : { way: 'none', rule, path };
    }
    return { way: 'none', rule: UNKNOWN, path: `sys/raw/${keyOfOwner(owner, key)}` };
  }

  /** Whether a rule of the owner reads this row beside its own. */
  isRelated(owner: Owner, key: string): boolean {
    return this.of(owner).some(
      (rule) => 'needs' in rule && rule.needs?.some((prefix) => key.startsWith(prefix)),
    );
  }
}

export function apiPath(mount: MountEntry, below: string): string {
  return below.startsWith('/')
    ? namespacePath(mount.namespace) + below.slice(1)
    : mountRequestPath(mount) + below;
}
