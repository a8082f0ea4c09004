/** Tenant workloads on access control: password changes, policy changes and mounts. */
import type { Fact, History } from '../../world/history.ts';
import { KV_MOUNTS, TENANT_POLICY } from '../../world/image.ts';
import type { Machine } from '../../world/machine.ts';
import { accessorRow, type CheckResult, type Event, inHistory, perform, type TenantCall } from './book.ts';
import type { Tenant } from './tenant.ts';
import type { Tokens } from './tokens.ts';

/** A user whose password changes. Only the latest password may log in. */
export class Passwords {
  /** undefined: the user was removed. */
  readonly #changes: Event<string | undefined>[] = [];
  #written = 0;

  async act(tenant: Tenant, tokens: Tokens): Promise<void> {
    const { random } = tenant;
    const path = `auth/userpass/users/${tenant.name}`;
    const row = new RegExp(`/user/${tenant.name}$`);
    const all = this.#changes.map(({ what }) => what).filter((what) => what !== undefined);
    const way = all.length === 0 ? 'set' : random.pick(['set', 'login', 'login', 'login', 'remove']);
    if (way === 'set') {
      const password = `pass-${tenant.name}-${this.#written++}`;
      const body = { password, token_ttl: '768h', token_policies: [TENANT_POLICY] };
      const done = await tenant.do({
        what: 'set a password',
        operation: 'update',
        path,
        body,
        token: tenant.rootToken,
        writes: row,
      });
      if (done.ok && done.fact !== undefined) this.#change(tenant, done.fact, password);
      return;
    }
    if (way === 'remove' && random.chance(0.3)) {
      const done = await tenant.do({
        what: 'remove the user',
        operation: 'delete',
        path,
        token: tenant.rootToken,
        writes: row,
        mayDoNothing: true,
      });
      if (done.ok && done.fact !== undefined) this.#change(tenant, done.fact, undefined);
      return;
    }
    const password = random.chance(0.6) ? all.at(-1) : random.pick(all);
    const done = await tenant.do({
      ...loginOf(tenant.name, password),
      writes: accessorRow,
      judge: ({ status, body, held }): CheckResult => {
        const right = inHistory(this.#changes, held).at(-1) === password;
        const lost = this.#applicable(tenant.world.history, held);
        if (status === 200)
          return right || lost.some(({ what }) => what === password)
            ? undefined
            : ['R24', 'a password opened that is not the one in force'];
        const refused = status === 400 && JSON.stringify(body).includes('invalid username or password');
        return refused && right && lost.length === 0
          ? ['R6', 'the password in force was refused']
          : undefined;
      },
    });
    if (done.ok && done.fact !== undefined) tokens.adopt(done.body, done.fact, this.#changes);
  }

  /** Records a change, which revokes the password that was in force. */
  #change({ world, name }: Tenant, fact: Fact, what: string | undefined): void {
    const replaced = inHistory(this.#changes, (one) => world.history.holds(fact, one)).at(-1);
    this.#changes.push({ fact, what });
    if (replaced === undefined) return;
    const worksOn = async (machine: Machine) => (await perform(world, machine, loginOf(name, replaced))).ok;
    world.revocations.push({ what: `the password ${replaced}`, fact, worksOn });
  }

  /** A rejoin or a restore applies the last change of a lost history, unless the user was changed after that history ended. */
  #applicable(history: History, held: (fact: Fact) => boolean): readonly Event<string | undefined>[] {
    const lastOf = (holds: (fact: Fact) => boolean) => this.#changes.findLast(({ fact }) => holds(fact));
    const own = lastOf(held)?.fact;
    return history.ends().flatMap((end) => {
      const last = lastOf((fact) => history.holds(end, fact));
      const isCurrent = own === undefined || history.holds(end, own) || own.time <= (end.time ?? -1);
      return last !== undefined && !held(last.fact) && isCurrent ? [last] : [];
    });
  }
}

function loginOf(user: string, password: string | undefined): TenantCall {
  const path = `auth/userpass/login/${user}`;
  return { what: 'login', operation: 'update', path, body: { password }, token: undefined };
}

/** A policy that alternates between allow and deny, and a token that has it. */
export class Policies {
  readonly #changes: Event<boolean>[] = [];
  #token: { readonly text: string; readonly made: Fact } | undefined;

  async act(tenant: Tenant): Promise<void> {
    const { random, name } = tenant;
    const probe = `${KV_MOUNTS.one}/${name}/probe`;
    if (this.#token === undefined) {
      const done = await tenant.do({
        what: `token with policy ${name}`,
        operation: 'update',
        path: 'auth/token/create',
        body: { policies: [name], ttl: '768h', no_parent: true },
        token: tenant.rootToken,
        writes: accessorRow,
      });
      const auth = done.body['auth'] as { client_token: string } | undefined;
      if (done.fact !== undefined && auth !== undefined)
        this.#token = { text: auth.client_token, made: done.fact };
      return;
    }
    if (random.chance(0.4)) {
      const allow = random.chance(0.5);
      const capabilities = allow ? '["read", "list"]' : random.pick(['["deny"]', '["list"]']);
      const done = await tenant.do({
        what: `policy ${name} ${allow ? 'allows' : 'forbids'}`,
        operation: 'update',
        path: `sys/policies/acl/${name}`,
        body: { policy: `path "${KV_MOUNTS.one}/${name}/*" { capabilities = ${capabilities} }` },
        token: tenant.rootToken,
        writes: new RegExp(`^shared/(?:core|logical/[^/]+)/policy/acl/${name}$`),
      });
      if (done.ok && done.fact !== undefined) this.#changes.push({ fact: done.fact, what: allow });
      return;
    }
    const { text, made } = this.#token;
    await tenant.do({
      what: `probe under policy ${name}`,
      operation: 'read',
      path: probe,
      token: text,
      judge: ({ status, held }): CheckResult => {
        const allowed = held(made) && inHistory(this.#changes, held).at(-1) === true;
        if (status === 404 || status === 200) {
          return allowed ? undefined : ['R24', 'it was answered, and no policy in force allows it'];
        }
        // A rejoin applies a lost restriction.
        const mayBeForbidden = this.#changes.some(({ fact, what }) => !what && !held(fact));
        return status === 403 && allowed && !mayBeForbidden
          ? ['R6', 'it was refused, and the policy in force allows it']
          : undefined;
      },
    });
  }
}

/** A mount that is repeatedly enabled and disabled. Data written to an earlier mount must not reappear. */
export class Mounts {
  /** The number of the current mount, or undefined. */
  readonly #mounted: Event<number | undefined>[] = [];
  readonly #written: Event<{ readonly mount: number; readonly value: string }>[] = [];
  #count = 0;

  async act(tenant: Tenant): Promise<void> {
    const { random, name } = tenant;
    const table = /^shared\/core\/mounts/;
    const path = `sys/mounts/${name}`;
    const present = this.#mounted.at(-1)?.what;
    const way =
      present === undefined ? 'mount' : random.pick(['unmount', 'write', 'write', 'read', 'read', 'read']);
    if (way === 'mount') {
      const mount = this.#count++;
      const done = await tenant.do({
        what: `mount ${name}`,
        operation: 'update',
        path,
        body: { type: 'kv', options: { version: '1' } },
        token: tenant.rootToken,
        writes: table,
      });
      if (done.ok && done.fact !== undefined) this.#mounted.push({ fact: done.fact, what: mount });
    } else if (way === 'unmount') {
      const done = await tenant.do({
        what: `unmount ${name}`,
        operation: 'delete',
        path,
        token: tenant.rootToken,
        writes: table,
        mayDoNothing: true,
      });
      if (done.ok && done.fact !== undefined) this.#mounted.push({ fact: done.fact, what: undefined });
    } else if (way === 'write') {
      const value = `m${this.#written.length}`;
      const done = await tenant.do({
        what: `write to ${name}`,
        operation: 'update',
        path: `${name}/x`,
        body: { value },
        token: tenant.rootToken,
        writes: /^shared\/logical\/[^/]*\/v1\/x$/,
        judge: ({ status, held, fact }): CheckResult => {
          if (status !== 204) return undefined;
          const mount = inHistory(this.#mounted, held).at(-1);
          if (mount === undefined) return ['R6', 'it was taken, and nothing is mounted there'];
          if (fact !== undefined) this.#written.push({ fact, what: { mount, value } });
          return undefined;
        },
      });
      void done;
    } else {
      await tenant.do({
        what: `read from ${name}`,
        operation: 'read',
        path: `${name}/x`,
        token: tenant.rootToken,
        judge: ({ status, body, held }): CheckResult => {
          if (status !== 200 && status !== 404) return undefined;
          const mount = inHistory(this.#mounted, held).at(-1);
          const last = inHistory(this.#written, held)
            .filter((one) => one.mount === mount)
            .at(-1);
          const expected = mount === undefined ? undefined : last?.value;
          const got = status === 200 ? (body['data'] as { value?: string }).value : undefined;
          return got === expected
            ? undefined
            : ['R6', `read ${got ?? 'nothing'}, not ${expected ?? 'nothing'}`];
        },
      });
    }
  }
}
