/** Checks what the current policies let the caller see and recover. Each namespace is checked separately, as for a request to it. */

import { isWithin, type Namespace, namespaceId, namespacePath, relativeTo } from '../../../base/namespace.ts';
import { badRequest, deniedByPolicy, invalidToken, type Refusal } from '../../../base/refusal.ts';
import { stepMeter } from '../../../base/step-meter.ts';
import type { Caller } from '../../../model/logical/context.ts';
import type { Json } from '../../../model/logical/request.ts';
import { type MountEntry, pathInNamespace } from '../../../model/mounts/mount.ts';
import { quoted } from '../../../model/mounts/mount-path.ts';
import { liveChain } from '../../../model/namespaces/registry.ts';
import type { AccessPath, Acl } from '../../../model/policy/acl.ts';
import {
  namesPermitted,
  type ParameterConstraints,
  valuesPermitted,
} from '../../../model/policy/parameters.ts';
import { limitsParameters, type Permissions } from '../../../model/policy/permissions.ts';
import { lookupToken } from '../../../model/tokens/lookup.ts';
import { inNamespace } from '../../../storage/barrier/namespace-view.ts';
import { type ReadTx, withoutWrites } from '../../../storage/barrier/store.ts';
import { accessQuestion } from '../../kernel/authorization/access-question.ts';
import { type Core, tokenDeps } from '../../kernel/core.ts';
import { rulesBelow } from '../../kernel/provenance.ts';
import type { Match } from '../../kernel/routing/path-router.ts';
import { policyPathOf, routeAt } from '../capabilities-on.ts';

/** A request path, relative to `namespace`. */
export type PolicyPath = { readonly namespace: Namespace | undefined; readonly path: string };

/** The capabilities that are needed on one path. */
export type Permit = PolicyPath & { readonly needs: readonly ('read' | 'recover' | 'sudo')[] };

/** A namespace, a mount in it, or the item at a path below that mount. */
type Recovered = {
  readonly namespace: Namespace | undefined;
  readonly mount?: MountEntry | undefined;
  readonly item?: string | undefined;
};

const WHOLE_RECOVERY_NEEDS: Permit['needs'] = ['recover', 'sudo'];

/** Returns the capabilities needed to recover a whole mount. */
export function mountPermit(
  namespace: Namespace | undefined,
  { table, path }: Pick<MountEntry, 'table' | 'path'>,
): Permit {
  return { namespace, path: `sys/${table}/${path.slice(0, -1)}`, needs: WHOLE_RECOVERY_NEEDS };
}

/** Returns the capabilities needed to recover a whole child namespace of `parent`. */
export function namespacePermit(parent: Namespace | undefined, name: string): Permit {
  return { namespace: parent, path: `sys/namespaces/${name}`, needs: WHOLE_RECOVERY_NEEDS };
}

/**
 * Throws Refusal 400 if the namespace or an ancestor is locked. A copy from it would expose the data that its API lock withholds,
 * and a copy into it would change locked data.
 */
export async function refuseLocked(tx: ReadTx, namespace: Namespace | undefined): Promise<void> {
  if ((await liveChain(tx, namespace))?.some(({ lock }) => lock !== undefined))
    throw badRequest('nothing is copied from or into a locked namespace: unlock it first');
}

/** Whether a write with this body satisfies the parameter constraints. */
export function allowsBody(
  constraints: ParameterConstraints,
  match: Match,
  path: string,
  body: Json,
): boolean {
  const request = { operation: 'update', path, body, query: {}, wrapTtlMs: undefined } as const;
  const given = accessQuestion(match.route.endpoint, match.parameters, request).parameters?.() ?? [];
  const spend = stepMeter();
  return namesPermitted(constraints, given, spend) && valuesPermitted(constraints, given, spend);
}

/** The caller's permissions. It caches the policies that it has read, so long work creates a new instance for each step. */
export class Permits {
  readonly #core: Core;
  readonly #caller: Caller;
  readonly #acls = new Map<string, Promise<Acl>>();
  readonly #served = new Map<string, Promise<boolean>>();

  constructor(core: Core, caller: Caller) {
    this.#core = core;
    this.#caller = caller;
  }

  /** Creates a new instance. Throws Refusal 403 if the token has ended since its request. */
  static async renewed(core: Core, caller: Caller): Promise<Permits> {
    if (!(await core.store.read((tx) => lookupToken(tx, tokenDeps(core), caller.tokenText))))
      throw invalidToken();
    return new Permits(core, caller);
  }

  /** Whether the caller has all of these capabilities. */
  async allow(permits: readonly Permit[]): Promise<boolean> {
    for (const permit of permits) {
      const isAllowed = await this.#checkAcl(permit, (acl, path) =>
        permit.needs.every((operation) =>
          operation === 'sudo'
            ? acl.permissions(path)?.capabilities.has(operation)
            : // A recovered item has no response of its own that could be wrapped, so a policy rule that demands wrapping denies it.
              acl.decide({ ...path, operation, body: {}, wrapTtlMs: undefined }).allowed,
        ),
      );
      if (!isAllowed) return false;
    }
    return true;
  }

  /** Returns a 403 refusal that lists the missing capabilities, with paths relative to the token's namespace. */
  async refusal(permits: readonly Permit[]): Promise<Refusal> {
    const rules = new Set<string>();
    for (const permit of permits) {
      if (await this.allow([permit])) continue;
      const path = relativeTo(this.#caller.token.namespace, namespacePath(permit.namespace) + permit.path);
      rules.add(`${permit.needs.map(quoted).join(' and ')} on ${quoted(path)}`);
    }
    return deniedByPolicy(`it needs ${[...rules].join(', and ')}`);
  }

  /**
   * Whether the policies of the namespace `grantor` and its ancestors alone allow recovering this item, or a mount or namespace
   * that contains it. Policies from a group in a descendant namespace do not count.
   */
  async areGrantedBy(
    grantor: Namespace | undefined,
    { namespace, mount, item }: Recovered,
  ): Promise<boolean> {
    if (!isWithin(grantor, this.#caller.token.namespace)) return false;
    const grants = async (folder: string, { path, needs }: Omit<Permit, 'namespace'>) => {
      const acl = (await this.below(folder)).grantedFrom(grantor);
      const { allowed, sudo } = acl.decide({ path, operation: 'recover', body: {}, wrapTtlMs: undefined });
      return allowed && (sudo || !needs.includes('sudo'));
    };
    let folder = '';
    for (const name of namespacePath(namespace).split('/').slice(0, -1)) {
      if (await grants(folder, namespacePermit(undefined, name))) return true;
      folder += `${name}/`;
    }
    if (mount === undefined) return false;
    if (await grants(folder, mountPermit(namespace, mount))) return true;
    return item !== undefined && grants(folder, { path: pathInNamespace(mount) + item, needs: ['recover'] });
  }

  /** Whether the caller may learn that the path exists or existed. */
  maySee(permit: PolicyPath): Promise<boolean> {
    return this.#checkAcl(permit, (acl, path) =>
      (['read', 'recover'] as const).some((one) => acl.permissions(path)?.capabilities.has(one)),
    );
  }

  /** The rule for a path, whose namespace need not exist yet. */
  async ruleFor(at: PolicyPath): Promise<Permissions | undefined> {
    return (await this.below(namespacePath(at.namespace))).permissions(await this.#accessPathOf(at));
  }

  /** Whether a rule denies the path, or has parameter constraints that none of these writes satisfies. */
  async forbids(at: PolicyPath, bodies: readonly Json[]): Promise<boolean> {
    const rule = await this.ruleFor(at);
    if (rule === undefined || !limitsParameters(rule)) return rule?.capabilities.has('deny') === true;
    const core = this.#core;
    const match = await core.store.read((tx) =>
      routeAt({ tx: inNamespace(withoutWrites(tx), at.namespace), core }, at.path),
    );
    return !bodies.some((body) => match && allowsBody(rule, match, at.path, body));
  }

  /** Whether the caller may store any value at a path, by a write or by a recovery. */
  async mayWrite(at: PolicyPath): Promise<boolean> {
    const rule = await this.ruleFor(at);
    if (rule === undefined || limitsParameters(rule)) return false;
    return (['root', 'update', 'recover'] as const).some((one) => rule.capabilities.has(one));
  }

  /** The rules for the paths in a folder, which is relative to the root namespace and need not exist. */
  below(folder: string): Promise<Acl> {
    return this.#acls.getOrInsertComputed(folder, () => rulesBelow(this.#core, this.#caller, folder));
  }

  async #checkAcl(at: PolicyPath, check: (acl: Acl, path: AccessPath) => boolean): Promise<boolean> {
    if (!(await this.#isServed(at.namespace))) return false;
    const acl = await this.below(namespacePath(at.namespace));
    return acl.root || check(acl, await this.#accessPathOf(at));
  }

  #accessPathOf({ namespace, path }: PolicyPath): Promise<AccessPath> {
    const core = this.#core;
    return core.store.read((tx) =>
      policyPathOf({ tx: inNamespace(withoutWrites(tx), namespace), core }, path),
    );
  }

  /** False for a namespace that is locked or gone. */
  #isServed(namespace: Namespace | undefined): Promise<boolean> {
    return this.#served.getOrInsertComputed(namespaceId(namespace), () =>
      this.#core.store.read(
        async (tx) => (await liveChain(tx, namespace))?.every(({ lock }) => lock === undefined) === true,
      ),
    );
  }
}
