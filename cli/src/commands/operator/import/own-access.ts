/**
 * A caller without a root token may have no other way into the cluster. After any run it can still log in and rewrite its policies.
 * Changes to its policies, login and identity that leave it both are imported like any other.
 */
import { mapOf, type Tree, type TreeMap, textOf, textsOf } from '../../../output/tree.ts';
import { BEGUN, Journal } from './journal.ts';
import { pick, plus, without } from './members.ts';
import { isSame, visible } from './operators.ts';
import { inParallel } from './parallel.ts';
import { ACL, HeldPolicies } from './policy-rules.ts';
import type { Run } from './section.ts';
import { ItemFailure, type Server } from './server.ts';
import { HIDDEN } from './settings.ts';

/** Without `content` it is a deletion. */
export type Planned = {
  readonly content: Tree | undefined;
  readonly present: TreeMap | undefined;
  readonly wasImported: boolean;
};

type Servers = Pick<Run, 'source' | 'target' | 'origin' | 'report'>;

/** An auth method with which the caller logs in. */
type Login = {
  readonly mount: string;
  readonly type: string;
  /** Its own, and the source's once a run takes that over. */
  readonly accessors: Set<string>;
  readonly alias: string;
  /** In lower case. '' if unknown: then each may be the caller's. */
  readonly user: string;
  readonly role: string;
};

const ENTITIES = 'identity/entity/id/';
const GROUPS = 'identity/group/id/';
const ENFORCEMENTS = 'identity/mfa/login-enforcement/';
const SECRETS = 'identity/mfa/secret/';
const LOOKUP = 'auth/token/lookup-self';
/** What the access of an unidentified caller may depend on. With `default` it could have looked itself up. */
const ANY_ACCESS =
  /^(?:sys\/policies\/acl\/(?!default$)|(?:sys\/)?auth\/(?!token\/)|identity\/(?:entity|group|mfa\/login-enforcement)\/)/;
const POLICY_FIELDS = ['policies', 'token_policies', 'value'];
/** No login fails because of these. */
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
];

export class OwnAccess {
  readonly #run: Servers;
  /** Empty if the token may not look itself up. */
  readonly #token: TreeMap;
  readonly #logins: readonly Login[];
  readonly #policies: HeldPolicies;
  /** IDs, including those that the caller gets in this run. */
  readonly #entities: Set<string>;
  readonly #groups: Set<string>;
  /** Two changes may each be harmless, and lock the caller out together. So they are checked in turn. */
  #turn: Promise<unknown> = Promise.resolve();

  private constructor(run: Servers, token: TreeMap, entity: TreeMap, mounts: TreeMap) {
    this.#run = run;
    this.#token = token;
    this.#logins = loginsOf(token, entity, mounts);
    this.#policies = new HeldPolicies(run.target, [
      ...policiesOf(token),
      ...textsOf(token.get('identity_policies')),
    ]);
    this.#entities = new Set([textOf(token.get('entity_id'))]);
    this.#groups = new Set(textsOf(entity.get('group_ids')));
  }

  /** Undefined for a root token, and for a token of an ancestor namespace, which the run does not write to. */
  static async of(run: Servers): Promise<OwnAccess | undefined> {
    const { target } = run;
    const token = await visible(target, LOOKUP);
    const depth = (path: Tree | undefined) => textOf(path).split('/').filter(Boolean).length;
    const isAbove =
      depth(token.get('namespace_path')) < depth(token.get('chroot_namespace')) + depth(target.namespace);
    if (policiesOf(token).includes('root') || (token.size > 0 && isAbove)) return undefined;
    const id = textOf(token.get('entity_id'));
    const entity = id === '' ? new Map() : await visible(target, ENTITIES + id);
    return new OwnAccess(run, token, entity, await visible(target, 'sys/auth'));
  }

  logsInAt(mount: string): boolean {
    return this.#logins.some((login) => login.mount === mount);
  }

  /** Whether a write could only replace the hidden credentials in the configuration of the caller's auth method. */
  isKept(path: string, { content, present }: Planned): boolean {
    if (!present || !this.#logins.some(({ mount }) => path.startsWith(`${mount}config`))) return false;
    return (
      content !== undefined &&
      isSame(new Map([...fieldsOf(content)].filter(([, value]) => value !== HIDDEN)), present)
    );
  }

  /** Throws ItemFailure if the change could lock the caller out. */
  async check(path: string, change: Planned): Promise<void> {
    if (this.#token.size === 0 && change.present && !change.wasImported && ANY_ACCESS.test(path))
      throw new ItemFailure(`your own access may depend on it; use a token that can read ${LOOKUP}`);
    const isSafe = this.#turn.then(() => this.#isSafe(path, change));
    this.#turn = Promise.allSettled([isSafe]);
    if (!(await isSafe))
      throw new ItemFailure(
        'this change could lock you out of this server; rename the item on one server, exclude it, or import with a root token or a login that does not depend on it',
      );
  }

  async #isSafe(path: string, change: Planned): Promise<boolean> {
    const policy = this.#policies.names.find((name) => path === ACL + name);
    if (policy !== undefined)
      return this.#policies.admitsText(policy, textOf(mapOf(change.content).get('policy')));
    if (path.startsWith(ENTITIES)) return this.#admitsEntity(path.slice(ENTITIES.length), change);
    if (path.startsWith(GROUPS)) return this.#admitsGroup(path.slice(GROUPS.length), change);
    if (path.startsWith(ENFORCEMENTS)) return this.#admitsEnforcement(mapOf(change.content));
    if (path.startsWith(SECRETS)) return this.#admitsSecret(path.slice(SECRETS.length), change);
    for (const login of this.#logins) {
      if (path === `sys/${login.mount}`) return this.#admitsMount(login, change);
      if (path.startsWith(login.mount)) return this.#admitsInMount(login, path, change);
    }
    return true;
  }

  /** With another accessor, the next login gets another entity. */
  async #admitsMount({ mount, accessors }: Login, { content }: Planned): Promise<boolean> {
    if (content === undefined) return false;
    const accessor = textOf(mapOf(content).get('accessor'));
    if (accessors.has(accessor)) return true;
    const theirs = await this.#run.source.read(`${mount}config`);
    if (theirs && !isSameLogin(theirs, mapOf(await this.#run.target.read(`${mount}config`)))) return false;
    if (!(await this.#admitsNewEntity())) return false;
    accessors.add(accessor);
    return true;
  }

  async #admitsInMount({ mount, type, user, role }: Login, path: string, change: Planned): Promise<boolean> {
    const { target, report } = this.#run;
    const { content, present, wasImported } = change;
    const [folder = '', name = '', below] = path
      .slice(mount.length)
      .replace(/^map\//, '')
      .split('/');
    const [before, after] = [mapOf(present), fieldsOf(content)];
    const isNamed = (own: string) => own === name.toLowerCase() || (own === '' && present !== undefined);
    // No token shows the groups that a directory reported.
    const isMember = policiesOf(before).some((policy) => policiesOf(this.#token).includes(policy));
    const isOwn = {
      config: true,
      users: isNamed(user),
      role: isNamed(role),
      certs: isNamed(role),
      groups: isMember,
      teams: isMember,
    }[folder];
    if (!isOwn) return true;
    // The secret IDs of a role bring their own HMAC key.
    if (folder === 'role' && below !== undefined) return !report.isMissing(`${mount}role/${name}`);
    const isMapping = folder !== 'config' && ['ldap', 'github'].includes(type);
    if (content === undefined && !isMapping) return false;
    // A user that was created here has another password than the source's of that name.
    if (type === 'userpass' && !wasImported && Array.isArray(content) && content[1] !== '') return false;
    const roleId = type === 'approle' ? (await target.read(`${path}/role-id`))?.get('role_id') : undefined;
    if (present && !isSameLogin(plus(before, { role_id: roleId }), after)) return false;
    return this.#policies.admitsNames(policiesOf(before), policiesOf(after));
  }

  async #admitsEntity(id: string, { content }: Planned): Promise<boolean> {
    const entity = mapOf(content);
    const logins = this.#logins.filter(({ accessors, alias }) =>
      aliasesOf(entity).some(
        (one) =>
          accessors.has(textOf(one.get('mount_accessor'))) &&
          textOf(one.get('name')).toLowerCase() === alias.toLowerCase(),
      ),
    );
    if (!this.#entities.has(id) && logins.length === 0) return true;
    if (content === undefined || entity.get('disabled') === true) return false;
    if (logins.length < this.#logins.length && !(await this.#admitsNewEntity())) return false;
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
      lists(group, 'member_entity_ids', this.#entities) || lists(group, 'member_group_ids', this.#groups);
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
    for (const one of joined) this.#groups.add(one);
    return true;
  }

  /** A new entity has no policies, groups or MFA secrets. */
  async #admitsNewEntity(): Promise<boolean> {
    if ((await this.#askedMethods()).length > 0) return false;
    return this.#admitsIdentityPolicies(textsOf(this.#token.get('identity_policies')), []);
  }

  #admitsIdentityPolicies(before: readonly string[], after: readonly string[]): Promise<boolean> {
    return this.#policies.admitsNames(before, [...after, ...policiesOf(this.#token)]);
  }

  async #admitsEnforcement(enforcement: TreeMap): Promise<boolean> {
    return !this.#isCoveredBy(enforcement) || this.#isEnrolled(enforcement);
  }

  async #admitsSecret(name: string, { content, wasImported }: Planned): Promise<boolean> {
    const [entity = '', method = ''] = name.split('/');
    if (!this.#entities.has(entity) || (wasImported && content !== undefined)) return true;
    return !(await this.#askedMethods()).flat().includes(method);
  }

  /** The caller passes an enforcement with these methods already, has an imported secret, or can enroll at its next login. */
  async #isEnrolled(enforcement: TreeMap): Promise<boolean> {
    const { target, origin } = this.#run;
    const methods = textsOf(enforcement.get('mfa_method_ids'));
    if ((await this.#askedMethods()).some((asked) => asked.every((id) => methods.includes(id)))) return true;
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
  async #askedMethods(): Promise<readonly (readonly string[])[]> {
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
      this.#logins.some(
        ({ type, accessors }) =>
          lists(enforcement, 'auth_method_types', new Set([type])) ||
          lists(enforcement, 'auth_method_accessors', accessors),
      )
    );
  }
}

/** The auth method that issued the token. For a child token, all at which its entity has an alias. */
function loginsOf(token: TreeMap, entity: TreeMap, mounts: TreeMap): readonly Login[] {
  const isFrom = (path: string) => textOf(token.get('path')).startsWith(`auth/${path}`);
  return [...without(mounts, ['token/'])].flatMap(([path, row]) => {
    const accessor = textOf(mapOf(row).get('accessor'));
    const alias = aliasesOf(entity).find((one) => one.get('mount_accessor') === accessor);
    if (!isFrom(path) && !(alias && isFrom('token/'))) return [];
    const meta = mapOf(isFrom(path) ? token.get('meta') : alias?.get('metadata'));
    return {
      mount: `auth/${path}`,
      type: textOf(mapOf(row).get('type')),
      accessors: new Set([accessor]),
      alias: textOf(alias?.get('name')),
      user: textOf(meta.get('username') ?? alias?.get('name')).toLowerCase(),
      role: textOf(meta.get('role_name') ?? meta.get('role') ?? meta.get('cert_name')).toLowerCase(),
    };
  });
}

/** Groups by ID. */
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

function aliasesOf(entity: TreeMap): readonly TreeMap[] {
  return [entity.get('aliases') ?? []].flat().map((alias) => mapOf(alias));
}

function lists(item: TreeMap, field: string, values: ReadonlySet<string>): boolean {
  return textsOf(item.get(field)).some((value) => values.has(value));
}

function isSameLogin(a: TreeMap, b: TreeMap): boolean {
  const ignored = [...POLICY_FIELDS, ...HARMLESS];
  return isSame(without(a, ignored), without(b, ignored));
}
