/**
 * Finds the policies that somebody holds together, because the most specific rule of all of them decides: the loss of one rule can
 * grant what another policy allows. A holder is a stored token, an entity, or a login that an auth method would accept. A batch
 * token is not stored, so only its role or entity counts.
 */

import { type Namespace, namespaceId, namespacePath } from '../../../../base/namespace.ts';
import { type Pace, paceOf } from '../../../../base/pace.ts';
import { type Entity, entityOfToken, getEntity, identityOf } from '../../../../model/identity/entity.ts';
import type { Member } from '../../../../model/identity/foreign-groups.ts';
import { groupsAbove } from '../../../../model/identity/group.ts';
import { surveyMemberships } from '../../../../model/identity/group-survey.ts';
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

/** Policies, each as the ID of its namespace, a slash and its name. */
type Policies = readonly string[];

/** Each policy of one side may be held with each of the other. */
type Pair = readonly [ReadonlySet<string>, ReadonlySet<string>];

/** With more holders than this, any two policies count as held together. */
const HOLDERS_MAX = 20_000;
const PAGE = 500;
/** A login to these auth methods gets the policies of several mappings. */
const MAPPING_TYPES = ['ldap', 'github'];

const named = (namespace: Namespace | undefined, names: readonly string[]): Policies =>
  names.map((name) => `${namespaceId(namespace)}/${name}`);

/** Lasts for one pass over a stranded set, and reads the holders at most once. */
export class PolicyHolders {
  readonly #core: Core;
  readonly #pace: Pace;
  readonly #grants = new Map<string, readonly Grant[] | undefined>();
  readonly #namespaces = new Map<string, Namespace | undefined>();
  readonly #byEntity = new Map<string, Promise<Policies>>();
  #pairs: readonly Pair[] | undefined;
  /** Somebody is in more groups of other namespaces than a survey reads. */
  #isIncomplete = false;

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
    this.#pairs ??= await this.#read(inNamespace(tx, undefined));
    const [own = ''] = named(tx.namespace, [name]);
    const met = this.#pairs.flatMap(([left, right]) => [
      ...(left.has(own) ? right : []),
      ...(right.has(own) ? left : []),
    ]);
    for (const other of new Set(met).difference(new Set([own]))) {
      const slash = other.indexOf('/');
      const there = inNamespace(tx, this.#namespaces.get(other.slice(0, slash)));
      const rules = await this.#rulesOf(there, (await getPolicy(there, other.slice(slash + 1)))?.text);
      if (rules === undefined || mayGainBeside(rules, before, after)) return true;
      await this.#pace();
    }
    return false;
  }

  /** The rules of a policy text, with paths from the root namespace. */
  async #rulesOf({ namespace }: Tx, text = ''): Promise<readonly Grant[] | undefined> {
    if (!this.#grants.has(text)) this.#grants.set(text, await grantsOf(text, this.#pace));
    const base = namespacePath(namespace);
    return this.#grants.get(text)?.map((rule) => ({ ...rule, id: base + rule.id, stem: base + rule.stem }));
  }

  async #read(root: Tx): Promise<readonly Pair[]> {
    for (const namespace of [undefined, ...(await Array.fromAsync(eachDescendant(root, undefined)))])
      this.#namespaces.set(namespaceId(namespace), namespace);
    const pairs = new Map<string, Pair>();
    let count = 0;
    for await (const [namespace, left, others = left] of this.#each(root)) {
      if (++count > HOLDERS_MAX || this.#isIncomplete) return [await this.#allPolicies(root)];
      const right = [...others, ...named(namespace, ['default'])];
      pairs.getOrInsertComputed(JSON.stringify([left, right]), () => [new Set(left), new Set(right)]);
      await this.#pace();
    }
    return [...pairs.values()];
  }

  async #allPolicies(root: Tx): Promise<Pair> {
    const all = new Set<string>();
    for (const namespace of this.#namespaces.values())
      for (const name of named(namespace, await listPolicies(inNamespace(root, namespace)))) all.add(name);
    return [all, all];
  }

  /** Yields the policies of each holder, and any others that may join them. */
  async *#each(root: Tx): AsyncGenerator<readonly [Namespace | undefined, Policies, Policies?]> {
    for await (const key of eachKey(root, TOKEN_PREFIX, PAGE)) {
      const { namespace, policies = [], entityId } = (await getJson<TokenEntry>(root, key)) ?? {};
      const tx = inNamespace(root, namespace);
      const entity = entityId ? await entityOfToken(tx, entityId) : undefined;
      yield [namespace, [...named(namespace, policies), ...(await this.#ofEntity(tx, entity))]];
    }
    for (const namespace of this.#namespaces.values()) {
      const tx = inNamespace(root, namespace);
      /** The policies of the entities that have an alias, by the accessor of its auth method. */
      const aliased = new Map<string, Set<string>>();
      for await (const key of eachKey(tx, ENTITIES, PAGE)) {
        const entity = await getEntity(tx, key.slice(ENTITIES.length));
        const names = await this.#ofEntity(tx, entity);
        for (const { mountAccessor } of entity?.aliases ?? [])
          for (const name of names) aliased.getOrInsert(mountAccessor, new Set()).add(name);
        yield [namespace, names];
      }
      for await (const key of eachKey(tx, GROUPS, PAGE)) {
        const id = key.slice(GROUPS.length);
        const groups = [id, ...(await groupsAbove(tx, [id]))].map((id) => ({ id }));
        const policies = await policiesOfGroups(tx, [id]);
        yield [namespace, await this.#withForeign(tx, { policies, entityIds: [], template: { groups } })];
      }
      for (let page = await mountsAfter(tx, 'auth', EVERY_MOUNT, '', PAGE); page.length > 0;) {
        for (const mount of page) {
          const view = await this.#core.mounts.of(mount).view(tx);
          const ofMount = new Set<string>();
          for await (const names of policiesOfEntries(this.#core, view, mount)) {
            for (const name of named(namespace, names)) ofMount.add(name);
            yield [namespace, named(namespace, names)];
          }
          const joining = [
            ...(aliased.get(mount.accessor) ?? []),
            ...(MAPPING_TYPES.includes(mount.type) ? ofMount : []),
          ];
          yield [namespace, [...ofMount], joining];
        }
        page = await mountsAfter(tx, 'auth', EVERY_MOUNT, page.at(-1)?.path ?? '', PAGE);
      }
    }
  }

  async #ofEntity(tx: Tx, entity: Entity | undefined): Promise<Policies> {
    if (entity === undefined) return [];
    const survey = async () => this.#withForeign(tx, await identityOf(tx, entity));
    return this.#byEntity.getOrInsertComputed(`${namespaceId(tx.namespace)}/${entity.id}`, survey);
  }

  /** The policies of an identity, and those of its groups in other namespaces. */
  async #withForeign(
    tx: Tx,
    identity: Omit<Member, 'namespace'> & { readonly policies: readonly string[] },
  ): Promise<Policies> {
    const own = { ...identity, namespace: tx.namespace };
    const { memberships, isComplete } = await surveyMemberships(tx, own, this.#pace);
    this.#isIncomplete ||= !isComplete;
    return [own, ...memberships].flatMap(({ namespace, policies }) => named(namespace, policies));
  }
}
