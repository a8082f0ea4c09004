/**
 * Finds the put-back rule of a storage key in the key table of its mount, where the backend declares its keys. An undeclared key
 * is reported under its `sys/raw/` path.
 */

import { namespacePath } from '../../../../base/namespace.ts';
import { familyOf, type KeyFamily, type KeyTable } from '../../../../model/logical/key-table.ts';
import type { Collection, LostRule, PutBack, StaysLost } from '../../../../model/logical/lost-writes.ts';
import { firstUuid, type MountEntry, mountRequestPath } from '../../../../model/mounts/mount.ts';
import type { Core } from '../../../kernel/core.ts';
import { systemKeys } from '../../storage-keys.ts';
import { type KeyOwner, keyOfOwner, type LostOp } from '../stranded/lost-changes.ts';
import { MEMBER_RULES } from './of-identity.ts';
import { MFA_RULES } from './of-mfa.ts';
import { mountRules } from './of-mounts.ts';
import { namespaceRule } from './of-namespaces.ts';
import { systemRules } from './of-system.ts';

/**
 * The rule and API path of a storage key. `way` says whether it is put back as whole entries (`rows`), as single items of an
 * entry that holds many (`items`), or not at all. `id` stays the same when the mount moves or is recovered, and differs for a new
 * mount at the same path.
 */
export type RuleMatch = { readonly path: string } & (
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

export class PutBackRules {
  /** The rules that the key tables of the built-in mounts leave to the kernel. */
  readonly #kernel: readonly LostRule[];
  readonly #known = new Map<KeyTable | undefined, readonly LostRule[]>();

  constructor(core: Core) {
    this.#kernel = [
      ...MEMBER_RULES,
      ...MFA_RULES,
      namespaceRule(core),
      ...mountRules(core),
      ...systemRules(core),
    ];
  }

  /** Returns all put-back rules of the owner's mount. */
  of(owner: KeyOwner): readonly LostRule[] {
    const table = tableOf(owner);
    return this.#known.getOrInsertComputed(table, () => [
      ...new Set(table?.families.flatMap((family) => this.#ofFamily(family))),
    ]);
  }

  /** Returns the rule and API path for one storage key. */
  ruling({ owner, key, value }: Pick<LostOp, 'owner' | 'key' | 'value'>): RuleMatch {
    if (owner === undefined) return { way: 'none', rule: OF_REMOVED_MOUNT, path: `sys/raw/${key}` };
    const { mount } = owner;
    const family = familyOf(tableOf(owner), key);
    const all = family ? this.#ofFamily(family) : [];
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
  isRelated(owner: KeyOwner, key: string): boolean {
    return this.of(owner).some(
      (rule) => 'needs' in rule && rule.needs?.some((prefix) => key.startsWith(prefix)),
    );
  }

  #ofFamily({ putBack }: KeyFamily): readonly LostRule[] {
    return putBack === 'kernel' ? this.#kernel : putBack;
  }
}

/** Returns the full API path of `below`, which is relative to the mount, or to its namespace if it starts with a slash. */
export function apiPath(mount: MountEntry, below: string): string {
  return below.startsWith('/')
    ? namespacePath(mount.namespace) + below.slice(1)
    : mountRequestPath(mount) + below;
}

function tableOf({ mount, backend }: KeyOwner): KeyTable | undefined {
  return mount.type === 'system' ? systemKeys : backend?.keys;
}
