/** Applies the changes of one history with the root token, and keeps what the principals and the oracle need afterwards. */

import type { Answer } from '@holdfast/core/testing/sites';
import { AUTH_METHODS, type Call, deleteEntry, ENGINES, PKI_ROLE, type Send } from './backends.ts';
import type { Cluster } from './cluster.ts';
import type { State } from './state.ts';
import { type Change, isAuth, type MountType, type Rule, split } from './steps.ts';

/** A name is blocked until the purge of its last owner has ended. */
const PURGE_WAIT_MS = 500;
const PURGE_WAITS_MAX = 20;

/** The oracle tries every credential that a login ever had, and a lockout would hide the valid one. */
const NO_LOCKOUT = { config: { user_lockout_config: { lockout_disable: true } } };

const GROUP = 'identity/group/name/team';

export class Administrator {
  readonly cluster: Cluster;
  readonly home: string;
  readonly tokens = new Map<number, string>();
  /** The entity IDs of the tokens that have one. */
  readonly #entities = new Map<number, string>();
  /** By type of mount and name of entry: what identifies each item, or each credential itself, and its ID. */
  readonly evidence = new Map<MountType, Map<string, Map<string, number>>>();

  constructor(cluster: Cluster, home: string) {
    this.cluster = cluster;
    this.home = home;
  }

  async createHome(): Promise<void> {
    if (this.home !== '') await this.#must(['update', `sys/namespaces/${this.home.slice(0, -1)}`], '');
  }

  /** `before` is the model's state, in which the change is possible. */
  async make(change: Change, before: State): Promise<unknown> {
    switch (change.kind) {
      case 'create-namespace':
        return this.#must([
          'update',
          namespacePath(change.namespace),
          { custom_metadata: { id: String(change.id) } },
        ]);
      case 'delete-namespace':
        return this.#must(['delete', namespacePath(change.namespace)]);
      case 'lock':
      case 'unlock':
        return this.#must(['update', namespacePath(change.namespace, `api-lock/${change.kind}/`)]);
      case 'enable':
        await this.#must([
          'update',
          mountPath(change.mount),
          { type: change.type, ...(isAuth(change.type) && NO_LOCKOUT) },
        ]);
        return change.type === 'pki' && this.#must(PKI_ROLE, this.home + change.mount);
      case 'disable':
        return this.#must(['delete', mountPath(change.mount)]);
      case 'move':
        return this.#must(['update', 'sys/remount', { from: change.mount, to: change.to }]);
      case 'write-policy':
        return this.#must([
          'update',
          `${change.namespace}sys/policies/acl/${change.name}`,
          { policy: change.rules.map(hclOf).join('\n') },
        ]);
      case 'delete-policy':
        return this.#must(['delete', `${change.namespace}sys/policies/acl/${change.name}`]);
      case 'create-token':
        return this.#createToken(change);
      case 'write-group':
        return this.#must([
          'update',
          change.namespace + GROUP,
          {
            policies: change.policies,
            member_entity_ids: change.members.map((id) => this.#entities.get(id)),
          },
        ]);
      case 'delete-group':
        return this.#must(['delete', change.namespace + GROUP]);
      case 'revoke-token':
        return this.#must([
          'update',
          `${before.tokens.get(change.id)?.namespace}auth/token/revoke`,
          { token: this.tokens.get(change.id) },
        ]);
      default:
        return this.#changeEntry(change, before);
    }
  }

  /** Whether the group of a namespace lists the entity of a token. */
  async isMember(namespace: string, id: number): Promise<boolean> {
    const group = await this.cluster.send(['read', this.home + namespace + GROUP]);
    return group.text('data.member_entity_ids').includes(this.#entities.get(id) ?? 'none');
  }

  async #createToken({
    id,
    namespace,
    policies,
    hasEntity,
  }: Extract<Change, { kind: 'create-token' }>): Promise<void> {
    const send: Send = (...call) => this.#must(call, `${this.home}${namespace}auth/token/`);
    const body = { policies, no_parent: true, no_default_policy: true };
    if (hasEntity) await send('update', 'roles/member', { allowed_entity_aliases: '*', orphan: true });
    const created = await (hasEntity
      ? send('update', 'create/member', { ...body, entity_alias: `member-${id}` })
      : send('update', 'create', body));
    this.tokens.set(id, created.text('auth.client_token'));
    if (hasEntity) this.#entities.set(id, created.text('auth.entity_id'));
  }

  async #changeEntry(
    change: Extract<Change, { mount: string; name: string }>,
    before: State,
  ): Promise<unknown> {
    const { name } = change;
    const mount = before.mounts.get(change.mount);
    if (mount === undefined) throw new Error(`the model has no mount at ${change.mount}`);
    const { type } = mount;
    const send: Send = (...call) => this.#must(call, this.home + change.mount);
    if (change.kind === 'delete') return deleteEntry(send, type, name);
    if (change.kind === 'set-policies')
      return isAuth(type) && AUTH_METHODS[type].write(send, name, change.policies);
    let evidence = `credential-${change.id}`;
    if (change.kind === 'destroy-secret-id')
      return send('update', `role/${name}/secret-id/destroy`, { secret_id: evidence });
    if (!isAuth(type)) evidence = await ENGINES[type].write(send, name, change.id, mount.entries.has(name));
    else if (change.kind === 'write-login')
      await AUTH_METHODS[type].write(send, name, change.policies, evidence);
    const names = this.evidence.get(type) ?? new Map<string, Map<string, number>>();
    return this.evidence.set(type, names.set(name, new Map(names.get(name)).set(evidence, change.id)));
  }

  async #must([operation, path, body = {}]: Call, below = this.home): Promise<Answer> {
    for (let waits = 0; ; waits++) {
      const answer = await this.cluster.send([operation, below + path, body]);
      if (answer.status < 300) return answer;
      if (answer.status !== 409 || waits === PURGE_WAITS_MAX)
        throw new Error(`${operation} ${below}${path}: ${answer.status} ${answer.text('errors')}`);
      await this.cluster.wait(PURGE_WAIT_MS);
    }
  }
}

/** The path in its parent at which a namespace is managed. */
export function namespacePath(namespace: string, operation = ''): string {
  const [parent, name] = split(namespace);
  return `${parent}sys/namespaces/${operation}${name.slice(0, -1)}`;
}

function mountPath(mount: string): string {
  const [namespace, path] = split(mount);
  return `${namespace}sys/${path.startsWith('auth/') ? '' : 'mounts/'}${path.slice(0, -1)}`;
}

function hclOf({ prefix, isDeny }: Rule): string {
  return `path "${prefix}*" { capabilities = [${isDeny ? '"deny"' : '"read", "update"'}] }`;
}
