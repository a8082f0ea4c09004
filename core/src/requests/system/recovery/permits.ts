/** What today's policies let the caller see and recover. Each namespace is asked by itself, as for a request to it. */

import { type Namespace, namespaceId } from '../../../base/namespace.ts';
import { paceOf } from '../../../base/pace.ts';
import { badRequest, invalidToken } from '../../../base/refusal.ts';
import { callerOf } from '../../../model/logical/caller.ts';
import type { Caller } from '../../../model/logical/context.ts';
import type { MountEntry } from '../../../model/mounts/mount.ts';
import { liveChain } from '../../../model/namespaces/registry.ts';
import type { AccessPath, Acl } from '../../../model/policy/acl.ts';
import { lookupToken } from '../../../model/tokens/lookup.ts';
import { inNamespace } from '../../../storage/barrier/namespace-view.ts';
import { type ReadTx, withoutWrites } from '../../../storage/barrier/store.ts';
import type { Core } from '../../kernel/core.ts';
import { tokenDeps } from '../../kernel/matrix/steps.ts';
import { asHandled } from '../capabilities-on.ts';

/** `path` is inside `namespace`. */
export type Permit = {
  readonly namespace: Namespace | undefined;
  readonly path: string;
  readonly needs: readonly ('read' | 'recover' | 'sudo')[];
};

const OF_WHOLE: Permit['needs'] = ['recover', 'sudo'];

export function mountPermit(
  namespace: Namespace | undefined,
  { table, path }: Pick<MountEntry, 'table' | 'path'>,
): Permit {
  return { namespace, path: `sys/${table}/${path.slice(0, -1)}`, needs: OF_WHOLE };
}

export function namespacePermit(parent: Namespace | undefined, name: string): Permit {
  return { namespace: parent, path: `sys/namespaces/${name}`, needs: OF_WHOLE };
}

/** A copy would serve what the API lock of its original holds back, or change what its own lock protects. */
export async function refuseLocked(tx: ReadTx, namespace: Namespace | undefined): Promise<void> {
  if ((await liveChain(tx, namespace))?.some(({ lock }) => lock !== undefined))
    throw badRequest('nothing is copied from or into a locked namespace: unlock it first');
}

/** It keeps the policies that it has read, so long work takes a new one for each step. */
export class Permits {
  readonly #core: Core;
  readonly #caller: Caller;
  readonly #acls = new Map<string, Promise<Acl | undefined>>();

  constructor(core: Core, caller: Caller) {
    this.#core = core;
    this.#caller = caller;
  }

  /** Refusal 403 when the token has ended since its request. */
  static async renewed(core: Core, caller: Caller): Promise<Permits> {
    if (!(await core.store.read((tx) => lookupToken(tx, tokenDeps(core), caller.tokenText))))
      throw invalidToken();
    return new Permits(core, caller);
  }

  async allow(permits: readonly Permit[]): Promise<boolean> {
    for (const permit of permits) {
      const isAllowed = await this.#ask(permit, (acl, path) =>
        permit.needs.every((operation) =>
          operation === 'sudo'
            ? acl.capabilities(path).includes(operation)
            : // No item has a response of its own, so a rule that demands wrapping refuses.
              acl.decide({ ...path, operation, body: {}, wrapTtlMs: undefined }).allowed,
        ),
      );
      if (!isAllowed) return false;
    }
    return true;
  }

  /** Whether the caller may learn that the path exists or existed. */
  show(permit: Permit): Promise<boolean> {
    return this.#ask(permit, (acl, path) =>
      acl.capabilities(path).some((one) => one === 'read' || one === 'recover'),
    );
  }

  async #ask(
    { namespace, path }: Permit,
    question: (acl: Acl, path: AccessPath) => boolean,
  ): Promise<boolean> {
    const core = this.#core;
    const known = this.#acls.get(namespaceId(namespace)) ?? this.#aclIn(namespace);
    this.#acls.set(namespaceId(namespace), known);
    const acl = await known;
    if (acl === undefined || acl.root) return acl !== undefined;
    return question(
      acl,
      await core.store.read((tx) => asHandled({ tx: inNamespace(withoutWrites(tx), namespace), core }, path)),
    );
  }

  /** Undefined for a namespace that is locked or gone. */
  #aclIn(namespace: Namespace | undefined): Promise<Acl | undefined> {
    const { store, memory, env } = this.#core;
    return store.read(async (tx) => {
      const chain = await liveChain(tx, namespace);
      if (chain === undefined || chain.some(({ lock }) => lock !== undefined)) return undefined;
      return (await callerOf(inNamespace(tx, namespace), memory, this.#caller.token, '', paceOf(env))).acl;
    });
  }
}
