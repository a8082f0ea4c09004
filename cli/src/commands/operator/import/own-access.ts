/**
 * The guard that keeps the caller of an import from being locked out. A caller without a root token may have no other way into
 * the cluster, so after any run it must still be able to log in and rewrite its policies. Changes to its policies, login and
 * identity that preserve both are imported like any other. Each `#admits…` method returns whether one kind of change preserves
 * both.
 */
import { mapOf, type Tree, type TreeMap, textOf, textsOf } from '../../../output/tree.ts';
import { isSame, pick, plus, without } from './fields.ts';
import { BEGUN, fingerprint, Journal } from './journal.ts';
import { aliasesOf, dependsOn, isAbsentFromCrl, type Login, loginsOf } from './own-logins.ts';
import { inParallel } from './parallel.ts';
import { ACL, HeldPolicies } from './policy-rules.ts';
import type { Guard, Planned, Servers } from './section.ts';
import { depthOf, ItemFailure, type Server } from './server.ts';
import { HIDDEN } from './settings.ts';

const ENTITIES = 'identity/entity/id/';
const GROUPS = 'identity/group/id/';
const ENFORCEMENTS = 'identity/mfa/login-enforcement/';
const SECRETS = 'identity/mfa/secret/';
const LOOKUP = 'auth/token/lookup-self';
/**
 * The name of the journal of outdated tokens. An import has changed their login, so they no longer show the entity, groups and
 * policies of the next login.
 */
const OUTDATED = ['outdated-tokens'];
const POLICY_FIELDS = ['policies', 'token_policies', 'value'];
/** Fields of a role or user whose change cannot make a login fail. */
const HARMLESS = [
  'key',
  'display_name',
  'ttl',
  'max_ttl',
  'period',
  'token_ttl',
  'token_max_ttl',
  'token_explicit_max_ttl',
  'token_period',
  'token_type',
  'secret_id_ttl',
  'secret_id_num_uses',
  'disable_binding',
  'ocsp_cache_size',
  'role_cache_size',
  'max_retries',
];

export class OwnAccess implements Guard {
  readonly logins: readonly Login[];
  readonly #run: Servers;
  readonly #token: TreeMap;
  readonly #policies: HeldPolicies;
  /** The IDs of the caller's entities and groups, including those that it gets in this run. */
  readonly #entities: Set<string>;
  readonly #groups: Set<string>;
  /** Two changes may each be harmless, and lock the caller out together. So they are checked one at a time. */
  #queue: Promise<unknown> = Promise.resolve();
  #isOutdated = false;

  private constructor(run: Servers, token: TreeMap, entity: TreeMap, logins: readonly Login[]) {
    this.#run = run;
    this.#token = token;
    this.logins = logins;
    this.#policies = new HeldPolicies(run.target, [
      ...policiesOf(token),
      ...textsOf(token.get('identity_policies')),
    ]);
    this.#entities = new Set([textOf(token.get('entity_id'))]);
    this.#groups = new Set(textsOf(entity.get('group_ids')));
  }

  /** Creates the guard. Undefined for a root token, and for a token of an ancestor namespace, which the run does not write to. */
  static async of(run: Servers, mounts: TreeMap, enabledHere: TreeMap): Promise<OwnAccess | undefined> {
    const { target } = run;
    const read = async (path: string) => {
      const shown = await target.visible(path);
      if (shown.size > 0) return shown;
      throw new ItemFailure(
        `your token must be able to read ${path}, so that the import can preserve your access; the built-in default policy allows that`,
      );
    };
    const token = await read(LOOKUP);
    const isAbove =
      depthOf(token.get('namespace_path')) <
      depthOf(token.get('chroot_namespace')) + depthOf(target.namespace);
    if (policiesOf(token).includes('root') || isAbove) return undefined;
    if ((await new Journal(target, OUTDATED).load()).entries.has(nameOf(token)))
      throw new ItemFailure('an earlier import changed your login after this token was issued; log in again');
    const id = textOf(token.get('entity_id'));
    const entity = id === '' ? new Map() : await read(ENTITIES + id);
    return new OwnAccess(run, token, entity, loginsOf(token, entity, mounts, enabledHere));
  }

  /**
   * Checks a planned change of the item at `path`. Returns true if the item must be left as it is, and false if the import may go
   * on with it. Throws ItemFailure if the change could lock the caller out.
   */
  async keeps(path: string, change: Planned): Promise<boolean> {
    // A conflicting item is not written, so it needs no check, unless it is a policy. Only a refused policy holds back the items
    // that name it; after a mere conflict they would be imported and get the caller's rights.
    if (change.isConflict && !path.startsWith(ACL)) return false;
    if (this.#isSameConfig(path, change)) return true;
    const isSafe = this.#queue.then(() => this.#isSafe(path, change));
    this.#queue = Promise.allSettled([isSafe]);
    if (!(await isSafe))
      throw new ItemFailure(
        'this change could lock you out of this server; rename the item on one server, exclude it, or import with a root token or a login that does not depend on it',
      );
    return false;
  }

  /** Whether a write could only replace the hidden credentials in the configuration of the caller's auth method. */
  #isSameConfig(path: string, { content, present }: Planned): boolean {
    if (!present || !this.logins.some(({ mount }) => path.startsWith(`${mount}config`))) return false;
    return (
      content !== undefined &&
      isSame(new Map([...fieldsOf(content)].filter(([, value]) => value !== HIDDEN)), present)
    );
  }

  async #isSafe(path: string, change: Planned): Promise<boolean> {
    const policy = this.#policies.names.find((name) => path === ACL + name);
    if (policy !== undefined) {
      const content = mapOf(change.content);
      const text = textOf(content.get('policy'));
      const expires = content.has('expiration') || /\bexpiration"?\s*[=:]/.test(text);
      if (expires && !(await this.#policies.admitsText(policy, ''))) return false;
      return this.#policies.admitsText(policy, text);
    }
    if (path.startsWith(ENTITIES)) return this.#admitsEntity(path.slice(ENTITIES.length), change);
    if (path.startsWith(GROUPS)) return this.#admitsGroup(path.slice(GROUPS.length), change);
    if (path.startsWith(ENFORCEMENTS)) return this.#admitsEnforcement(mapOf(change.content));
    if (path.startsWith(SECRETS)) return this.#admitsSecret(path.slice(SECRETS.length), change);
    for (const login of this.logins) {
      if (path === `sys/${login.mount}`) return this.#admitsMount(login, change);
      if (path.startsWith(login.mount)) return this.#admitsInMount(login, path, change);
    }
    return true;
  }

  /** Checks a change of the caller's auth mount. With another accessor, the next login gets another entity. */
  async #admitsMount({ mount, accessors, alias }: Login, { content }: Planned): Promise<boolean> {
    if (content === undefined) return false;
    const accessor = textOf(mapOf(content).get('accessor'));
    if (accessors.has(accessor)) return true;
    if (alias === '') return false;
    const theirs = await this.#run.source.read(`${mount}config`);
    if (theirs && !isSameLogin(theirs, mapOf(await this.#run.target.read(`${mount}config`)))) return false;
    if (!(await this.#admitsNewEntity())) return false;
    await this.#outdateToken();
    accessors.add(accessor);
    return true;
  }

  async #admitsInMount(login: Login, path: string, change: Planned): Promise<boolean> {
    const { mount, type, role } = login;
    const { target, report } = this.#run;
    const { content, present } = change;
    const [folder = '', ...rest] = path
      .slice(mount.length)
      .replace(/^map\//, '')
      .split('/');
    if (folder === 'crls') {
      const trusted = role === '' ? undefined : await target.read(`${mount}certs/${role}`);
      return content === undefined || isAbsentFromCrl(login, content, textOf(trusted?.get('certificate')));
    }
    // The secret IDs of a role bring their own HMAC key.
    if (type === 'approle' && rest.length > 1) return !report.isMissing(`${mount}role/${rest[0]}`);
    const [before, after] = [mapOf(present), fieldsOf(content)];
    if (['groups', 'teams'].includes(folder)) {
      // No token shows the groups that a directory reported. A token from the login has the policies of all of them.
      const isOutside =
        textOf(this.#token.get('path')).startsWith(mount) &&
        policiesOf(before).length > 0 &&
        !policiesOf(before).some((policy) => policiesOf(this.#token).includes(policy));
      return isOutside || this.#admitsLoginPolicies(policiesOf(before), policiesOf(after));
    }
    if (!dependsOn(login, folder, rest.join('/'), present)) return true;
    const isMapping = folder !== 'config' && ['ldap', 'github'].includes(type);
    if (content === undefined && !isMapping) return false;
    // Even an empty one would replace the hidden client certificate of an LDAP configuration.
    if (after.has('client_tls_cert')) return false;
    // The caller may not know the source's password, even if an earlier run imported the user without it.
    if (type === 'userpass' && Array.isArray(content) && content[1] !== '') return false;
    const roleId = type === 'approle' ? (await target.read(`${path}/role-id`))?.get('role_id') : undefined;
    if (!isSameLogin(plus(before, { role_id: roleId }), after)) return false;
    return this.#admitsLoginPolicies(policiesOf(before), policiesOf(after));
  }

  async #admitsLoginPolicies(before: readonly string[], after: readonly string[]): Promise<boolean> {
    if (!(await this.#policies.admitsNames(before, after))) return false;
    if (before.toSorted().join() !== after.toSorted().join()) await this.#outdateToken();
    return true;
  }

  /**
   * Records the caller's token as outdated, so that later runs refuse it: they would check their changes against the former
   * login.
   */
  async #outdateToken(): Promise<void> {
    if (this.#run.isDry || this.#isOutdated) return;
    await new Journal(this.#run.target, OUTDATED).record([[nameOf(this.#token), BEGUN]]);
    this.#isOutdated = true;
  }

  async #admitsEntity(id: string, { content }: Planned): Promise<boolean> {
    const entity = mapOf(content);
    const logins = this.logins.filter(({ accessors, alias }) =>
      aliasesOf(entity).some(
        (one) =>
          accessors.has(textOf(one.get('mount_accessor'))) &&
          textOf(one.get('name')).toLowerCase() === alias.toLowerCase(),
      ),
    );
    if (!this.#entities.has(id) && logins.length === 0) return true;
    if (content === undefined || entity.get('disabled') === true) return false;
    if (logins.length < this.logins.length && !(await this.#admitsNewEntity())) return false;
    if (!this.#entities.has(id) || logins.length < this.logins.length) await this.#outdateToken();
    this.#entities.add(id);
    return this.#admitsIdentityPolicies(
      policiesOf(mapOf(await this.#run.target.read(ENTITIES + id))),
      policiesOf(entity),
    );
  }

  async #admitsGroup(id: string, { content }: Planned): Promise<boolean> {
    const { source, target } = this.#run;
    const group = mapOf(content);
    const isListed =
      lists(group, 'member_entity_ids', this.#entities) ||
      lists(group, 'member_group_ids', this.#groups) ||
      (await this.#mayJoin(group));
    if (!isListed && !this.#groups.has(id)) return true;
    const before = this.#groups.has(id) ? await withAncestors(target, id) : new Map<string, TreeMap>();
    const aliasOf = (one?: TreeMap) => pick(mapOf(one?.get('alias')), ['name', 'mount_accessor']);
    // Each login renews the membership of an external group by its alias.
    const alias = aliasOf(before.get(id));
    const isMember = alias.size > 0 ? isSame(alias, aliasOf(group)) : isListed;
    const after = isMember ? await withAncestors(source, id) : new Map<string, TreeMap>();
    const joined = new Set([...after.keys()].filter((one) => !this.#groups.has(one)));
    for (const enforcement of joined.size > 0 ? await this.#enforcements() : [])
      if (lists(enforcement, 'identity_group_ids', joined) && !(await this.#isEnrolled(enforcement)))
        return false;
    // A member keeps the ancestors that the group has here.
    const lost = isMember ? [mapOf(before.get(id))] : [...before.values()];
    if (
      !(await this.#admitsIdentityPolicies(lost.flatMap(policiesOf), [...after.values()].flatMap(policiesOf)))
    )
      return false;
    if (aliasOf(group).size > 0 && joined.has(id)) await this.#outdateToken();
    for (const one of joined) this.#groups.add(one);
    return true;
  }

  /** Whether the next login may add the caller to an external group. Only a source that has its entity knows its memberships. */
  async #mayJoin(group: TreeMap): Promise<boolean> {
    const accessor = textOf(mapOf(group.get('alias')).get('mount_accessor'));
    if (!this.logins.some(({ accessors }) => accessors.has(accessor))) return false;
    for (const id of this.#entities)
      if (id !== '' && (await this.#run.source.read(ENTITIES + id))) return false;
    return true;
  }

  /** Whether the caller keeps its access with a new entity, which has no policies, groups or MFA secrets. */
  async #admitsNewEntity(): Promise<boolean> {
    if ((await this.#requiredMfaMethods()).length > 0) return false;
    return this.#admitsIdentityPolicies(textsOf(this.#token.get('identity_policies')), []);
  }

  #admitsIdentityPolicies(before: readonly string[], after: readonly string[]): Promise<boolean> {
    return this.#policies.admitsNames(before, [...after, ...policiesOf(this.#token)]);
  }

  async #admitsEnforcement(enforcement: TreeMap): Promise<boolean> {
    if (this.#isCoveredBy(enforcement)) return this.#isEnrolled(enforcement);
    const ids = new Set(textsOf(enforcement.get('identity_group_ids')));
    // The loop also visits what it adds.
    for (const id of ids) {
      const group = mapOf(await this.#run.target.read(GROUPS + id));
      if (await this.#mayJoin(group)) return this.#isEnrolled(enforcement);
      for (const member of textsOf(group.get('member_group_ids'))) ids.add(member);
    }
    return true;
  }

  async #admitsSecret(name: string, { content, wasImported }: Planned): Promise<boolean> {
    const [entity = '', method = ''] = name.split('/');
    if (!this.#entities.has(entity) || (wasImported && content !== undefined)) return true;
    return !(await this.#requiredMfaMethods()).flat().includes(method);
  }

  /**
   * Whether the caller can pass an MFA enforcement: it already passes one with these methods, has an imported secret, or can
   * enroll at its next login.
   */
  async #isEnrolled(enforcement: TreeMap): Promise<boolean> {
    const { target, origin } = this.#run;
    const methods = textsOf(enforcement.get('mfa_method_ids'));
    if ((await this.#requiredMfaMethods()).some((asked) => asked.every((id) => methods.includes(id))))
      return true;
    const { entries } = await new Journal(target, [origin, 'identity/', 'mfa/secret/', '']).load();
    for (const id of methods) {
      if (
        [...this.#entities].some(
          (entity) => (entries.get(`${entity}/${id}`) ?? BEGUN).source !== BEGUN.source,
        )
      )
        return true;
      if ((await target.read(`identity/mfa/method/totp/${id}`))?.get('enable_self_enrollment') === true)
        return true;
    }
    return false;
  }

  /** For each enforcement that covers the caller here, the methods of which it must pass one. */
  async #requiredMfaMethods(): Promise<readonly (readonly string[])[]> {
    return (await this.#enforcements())
      .filter((one) => this.#isCoveredBy(one))
      .map((one) => textsOf(one.get('mfa_method_ids')));
  }

  async #enforcements(): Promise<readonly TreeMap[]> {
    const { target } = this.#run;
    return inParallel(await target.list(ENFORCEMENTS), async (name) =>
      mapOf(await target.read(ENFORCEMENTS + name)),
    );
  }

  #isCoveredBy(enforcement: TreeMap): boolean {
    return (
      lists(enforcement, 'identity_entity_ids', this.#entities) ||
      lists(enforcement, 'identity_group_ids', this.#groups) ||
      this.logins.some(
        ({ type, accessors }) =>
          lists(enforcement, 'auth_method_types', new Set([type])) ||
          lists(enforcement, 'auth_method_accessors', accessors),
      )
    );
  }
}

/** Returns the token's key in the journal: a hash of its accessor, or of its ID for a batch token, which has no accessor. */
function nameOf(token: TreeMap): string {
  return fingerprint('', token.get('accessor') || token.get('id'));
}

/** Returns a group and all its ancestors, by ID. */
async function withAncestors(server: Server, id: string): Promise<ReadonlyMap<string, TreeMap>> {
  const groups = new Map<string, TreeMap>();
  const ids = new Set([id]);
  // The loop also visits what it adds.
  for (const one of ids) {
    const group = mapOf(await server.read(GROUPS + one));
    groups.set(one, group);
    for (const parent of textsOf(group.get('parent_group_ids'))) ids.add(parent);
  }
  return groups;
}

/** The content of an item is its fields, a pair of those and a secret, or the key and value of a GitHub mapping. */
function fieldsOf(content: Tree | undefined): TreeMap {
  if (!Array.isArray(content)) return mapOf(content);
  return typeof content[0] === 'string' ? new Map([['value', content[1]]]) : mapOf(content[0]);
}

function policiesOf(item: TreeMap): readonly string[] {
  return POLICY_FIELDS.flatMap((field) => {
    const value = item.get(field);
    return typeof value === 'string' ? value.split(',') : textsOf(value);
  })
    .map((name) => name.trim().toLowerCase())
    .filter(Boolean);
}

function lists(item: TreeMap, field: string, values: ReadonlySet<string>): boolean {
  return textsOf(item.get(field)).some((value) => values.has(value));
}

function isSameLogin(a: TreeMap, b: TreeMap): boolean {
  const ignored = [...POLICY_FIELDS, ...HARMLESS];
  return isSame(without(a, ignored), without(b, ignored));
}
