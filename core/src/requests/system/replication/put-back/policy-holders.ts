/**
 * Finds the policies that somebody holds together, because the most specific rule of all of them decides: the loss of one rule can
 * grant what another policy allows. A holder is a stored token, an entity, or a login that an auth method would accept. A batch
 * token is not stored, so only its role or entity counts.
 */

import { type Namespace, namespaceId, namespacePath } from '../../../../base/namespace.ts';
import { type Pace, paceOf } from '../../../../base/pace.ts';
import { entityOfToken, getEntity, policiesOf } from '../../../../model/identity/entity.ts';
import { groupHead } from '../../../../model/identity/group.ts';
import { ENTITIES, GROUPS } from '../../../../model/identity/keys.ts';
import { EVERY_MOUNT } from '../../../../model/mounts/sort-orders.ts';
import { mountsAfter } from '../../../../model/mounts/table.ts';
import { eachDescendant } from '../../../../model/namespaces/registry.ts';
import { type Grant, grantsOf, mayGainBeside } from '../../../../model/policy/grants.ts';
import { getPolicy, listPolicies } from '../../../../model/policy/policies.ts';
import { TOKEN_PREFIX } from '../../../../model/tokens/keys.ts';
import type { TokenEntry } from '../../../../model/tokens/token.ts';
import { getJson } from '../../../../storage/barrier/json-entry.ts';
import { eachKey } from '../../../../storage/barrier/listing.ts';
import { inNamespace } from '../../../../storage/barrier/namespace-view.ts';
import type { Tx } from '../../../../storage/barrier/store.ts';
import type { Core } from '../../../kernel/core.ts';
import { policiesOfEntries, policiesOfGroups } from './login-policies.ts';

type Names = ReadonlySet<string>;

/** The holders of one namespace. */
type Holders = {
  readonly namespace: Namespace | undefined;
  /** Each policy of one side may be held with each of the other. */
  readonly pairs: (readonly [Names, Names])[];
  /** The policies of groups that have members from other namespaces. */
  readonly foreign: Set<string>;
};

/** With more holders than this, any two policies count as held together. */
const HOLDERS_MAX = 20_000;
const PAGE = 500;
/** A login to these auth methods gets the policies of several mappings. */
const MAPPING_TYPES = ['ldap', 'github'];

/** Lasts for one pass over a stranded set, and reads the holders at most once. */
export class PolicyHolders {
  readonly #core: Core;
  readonly #pace: Pace;
  readonly #grants = new Map<string, readonly Grant[] | undefined>();
  #all: readonly Holders[] | undefined;

  constructor(core: Core) {
    this.#core = core;
    this.#pace = paceOf(core.env);
  }

  /** As `mayHolderGain` of `HeldPolicies`. `tx` is in the policy's namespace. */
  async mayGain(tx: Tx, name: string, text: string): Promise<boolean> {
    const before = await this.#rulesOf(tx, (await getPolicy(tx, name))?.text);
    const after = await this.#rulesOf(tx, text);
    if (before === undefined || after === undefined) return true;
    if (before.map(({ id }) => id).join() === after.map(({ id }) => id).join()) return false;
    this.#all ??= await this.#read(tx);
    const own = this.#all.find(({ namespace }) => namespaceId(namespace) === namespaceId(tx.namespace));
    for (const holders of this.#all) {
      const there = inNamespace(tx, holders.namespace);
      // Members from other namespaces come from the ancestors.
      const mayBeMember =
        own?.foreign.has(name) && namespacePath(tx.namespace).startsWith(namespacePath(holders.namespace));
      const met = holders.pairs.flatMap(([left, right]) => {
        if (holders === own) return [...(left.has(name) ? right : []), ...(right.has(name) ? left : [])];
        return mayBeMember ? [...left, ...right] : [];
      });
      for (const other of new Set([...met, ...holders.foreign])) {
        if (holders === own && other === name) continue;
        const rules = await this.#rulesOf(there, (await getPolicy(there, other))?.text);
        if (rules === undefined || mayGainBeside(rules, before, after)) return true;
        await this.#pace();
      }
    }
    return false;
  }

  /** The rules of a policy text, with paths from the root namespace. */
  async #rulesOf({ namespace }: Tx, text = ''): Promise<readonly Grant[] | undefined> {
    if (!this.#grants.has(text)) this.#grants.set(text, await grantsOf(text, this.#pace));
    const base = namespacePath(namespace);
    return this.#grants.get(text)?.map((rule) => ({ ...rule, id: base + rule.id, stem: base + rule.stem }));
  }

  async #read(whole: Tx): Promise<readonly Holders[]> {
    const root = inNamespace(whole, undefined);
    const namespaces = [undefined, ...(await Array.fromAsync(eachDescendant(root, undefined)))];
    const all = new Map<string, Holders>(
      namespaces.map((namespace) => [namespaceId(namespace), { namespace, pairs: [], foreign: new Set() }]),
    );
    const seen = new Set<string>();
    let count = 0;
    for await (const [namespace, left, right = left] of this.#each(root, all)) {
      if (++count > HOLDERS_MAX) {
        for (const { namespace, foreign } of all.values())
          for (const name of await listPolicies(inNamespace(root, namespace))) foreign.add(name);
        break;
      }
      const id = JSON.stringify([namespaceId(namespace), left, right]);
      if (!seen.has(id))
        all.get(namespaceId(namespace))?.pairs.push([new Set(left), new Set([...right, 'default'])]);
      seen.add(id);
      await this.#pace();
    }
    return [...all.values()];
  }

  /** Yields the policies of each holder, and any others that may join them. It fills `foreign`. */
  async *#each(
    root: Tx,
    all: ReadonlyMap<string, Holders>,
  ): AsyncGenerator<readonly [Namespace | undefined, readonly string[], (readonly string[])?]> {
    for await (const key of eachKey(root, TOKEN_PREFIX, PAGE)) {
      const { namespace, policies = [], entityId } = (await getJson<TokenEntry>(root, key)) ?? {};
      const tx = inNamespace(root, namespace);
      const entity = entityId ? await entityOfToken(tx, entityId) : undefined;
      yield [namespace, [...policies, ...(entity ? await policiesOf(tx, entity) : [])]];
    }
    for (const { namespace, foreign } of all.values()) {
      const tx = inNamespace(root, namespace);
      /** The policies of the entities that have an alias, by the accessor of its auth method. */
      const aliased = new Map<string, Set<string>>();
      for await (const key of eachKey(tx, ENTITIES, PAGE)) {
        const entity = await getEntity(tx, key.slice(ENTITIES.length));
        const names = entity ? await policiesOf(tx, entity) : [];
        for (const { mountAccessor } of entity?.aliases ?? [])
          for (const name of names) aliased.getOrInsert(mountAccessor, new Set()).add(name);
        yield [namespace, names];
      }
      for await (const key of eachKey(tx, GROUPS, PAGE)) {
        const id = key.slice(GROUPS.length);
        const names = await policiesOfGroups(tx, [id]);
        if ((await groupHead(tx, id))?.ancestorMembers?.length) for (const name of names) foreign.add(name);
        yield [namespace, names];
      }
      for (let page = await mountsAfter(tx, 'auth', EVERY_MOUNT, '', PAGE); page.length > 0;) {
        for (const mount of page) {
          const view = await this.#core.mounts.of(mount).view(tx);
          const named = new Set<string>();
          for await (const names of policiesOfEntries(this.#core, view, mount)) {
            for (const name of names) named.add(name);
            yield [namespace, names];
          }
          const joining = [
            ...(aliased.get(mount.accessor) ?? []),
            ...(MAPPING_TYPES.includes(mount.type) ? named : []),
          ];
          yield [namespace, [...named], joining];
        }
        page = await mountsAfter(tx, 'auth', EVERY_MOUNT, page.at(-1)?.path ?? '', PAGE);
      }
    }
  }
}
