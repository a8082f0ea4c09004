/**
 * Checks whether an import's changes to ACL policies would take from its caller the right to rewrite its own policies and to run
 * another import. A `Rule` is the stanza of a policy that applies to a path. It `restricts` if it denies the path or constrains
 * its requests.
 */
import { matchesPath, moreSpecific, type Pattern, parsePattern } from '@holdfast/api/policy-pattern';
import { textOf, textsOf } from '../../../output/tree.ts';
import type { Server } from './server.ts';

export type Rule = {
  readonly pattern: Pattern;
  readonly capabilities: readonly string[];
  readonly restricts: boolean;
};

type Version = readonly [name: string, text: string];

export const ACL = 'sys/policies/acl/';
const OLD_ACL = 'sys/policy/';
const JOURNAL = 'sys/import/journal/any';

/** Returns the rule of the policy text `policy` that applies to `path`, if any. */
export async function ruleOf(target: Server, policy: string, path: string): Promise<Rule | undefined> {
  if (!mayCover(policy, path)) return undefined;
  const found = await target.write('sys/policies/check', { policy, path });
  const rule = found.get('rule');
  if (typeof rule !== 'string') return undefined;
  const capabilities = textsOf(found.get('capabilities'));
  const restricts = capabilities.includes('deny') || found.get('constrained') === true;
  return { pattern: parsePattern(rule), capabilities, restricts };
}

/** Whether adding the rule `added` takes away some of the capabilities `needs` that a token has from its rule `own`. */
export function overrides(added: Rule, own: Rule, needs: readonly string[]): boolean {
  const precedence = moreSpecific(added.pattern, own.pattern);
  const isNarrower = needs.some((capability) => !added.capabilities.includes(capability));
  return (precedence >= 0 && added.restricts) || (precedence > 0 && isNarrower);
}

/**
 * The policies of the import's caller. A caller who can rewrite its policies can repair everything else. Any write of a run may
 * fail, so that right, and the right to import, must hold for every combination of old and new texts.
 */
export class HeldPolicies {
  readonly names: readonly string[];
  readonly #target: Server;
  /** Each policy is read once. If the run writes it afterwards, `#versions` has the new text. */
  readonly #texts = new Map<string, string>();
  /** The texts that each policy may have during the run, beside the stored one. '' stands for a policy that is not held. */
  #versions: readonly Version[] = [];

  constructor(target: Server, names: readonly string[]) {
    this.#target = target;
    this.names = [...new Set(names)];
  }

  /** Whether the caller keeps the rights that it needs under a new text of a policy. Calls must not overlap. */
  admitsText(name: string, text: string): Promise<boolean> {
    return this.#admits([[name, text]]);
  }

  /** Like `admitsText`, for a new list of policies in the caller's user, role, entity or group. */
  async admitsNames(before: readonly string[], after: readonly string[]): Promise<boolean> {
    const lost = before.filter((name) => !after.includes(name));
    const changes: Version[] = lost.map((name) => [name, '']);
    for (const name of after) if (!this.names.includes(name)) changes.push([name, await this.#stored(name)]);
    return this.#admits(changes);
  }

  async #admits(changes: readonly Version[]): Promise<boolean> {
    const changed: string[] = [];
    for (const [name, text] of changes) {
      const held = await this.#held(name);
      if (held.trim() === text.trim()) continue;
      if ((await this.#deniesByOldPath(text)) && !(await this.#deniesByOldPath(held))) return false;
      changed.push(held, text);
    }
    const versions = [...this.#versions, ...changes];
    for (const path of [JOURNAL, ...this.names.map((name) => ACL + name)]) {
      if (!changed.some((text) => mayCover(text, path))) continue;
      if (!(await this.#mayUpdate(path, versions)) && (await this.#mayUpdate(path, []))) return false;
    }
    this.#versions = versions;
    return true;
  }

  async #mayUpdate(path: string, versions: readonly Version[]): Promise<boolean> {
    const policies: (Rule | undefined)[][] = [];
    for (const name of new Set([...this.names, ...versions.map(([one]) => one)])) {
      const texts = [
        await this.#held(name),
        ...versions.filter(([one]) => one === name).map(([, text]) => text),
      ];
      policies.push(await Promise.all([...new Set(texts)].map((text) => ruleOf(this.#target, text, path))));
    }
    return policies.some((rules) => {
      const others = policies.filter((other) => other !== rules).flat();
      return rules.every(
        (own) =>
          own?.capabilities.includes('update') &&
          !own.restricts &&
          !others.some((other) => other && overrides(other, own, ['update'])),
      );
    });
  }

  /** A denial that names a policy below sys/policy/ also holds below sys/policies/acl/. */
  async #deniesByOldPath(text: string): Promise<boolean> {
    for (const name of text.includes(OLD_ACL) ? this.names : []) {
      const rule = await ruleOf(this.#target, text, OLD_ACL + name);
      if (rule?.capabilities.includes('deny') && rule.pattern.firstWildcard > OLD_ACL.length) return true;
    }
    return false;
  }

  async #held(name: string): Promise<string> {
    return this.names.includes(name) ? this.#stored(name) : '';
  }

  async #stored(name: string): Promise<string> {
    const text = this.#texts.get(name) ?? textOf((await this.#target.read(ACL + name))?.get('policy'));
    this.#texts.set(name, text);
    return text;
  }
}

/**
 * A quick local test of whether the policy may have a rule for `path`, using the fact that rule paths are quoted. Most policies
 * have none, and so need no capability on sys/policies/check.
 */
function mayCover(policy: string, path: string): boolean {
  return policy.includes('\\') || policy.split('"').some((part) => matchesPath(parsePattern(part), path));
}
