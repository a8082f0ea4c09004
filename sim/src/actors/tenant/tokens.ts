/** Tokens of a tenant: trees of them, counted uses, revocation of one and of a tree, renewals, cubbyholes, logins. */
import type { Json } from '@holdfast/core/model/logical/request';
import { succeeded } from '../../world/api.ts';
import type { Fact } from '../../world/history.ts';
import { TENANT_POLICY } from '../../world/image.ts';
import type { Machine } from '../../world/machine.ts';
import type { Operation } from '../../world/operations.ts';
import { CANARY } from '../client.ts';
import { accessorRow, type CheckResult, type Event, inHistory, keyIn, perform } from './book.ts';
import type { Tenant } from './tenant.ts';

type Held = (fact: Fact) => boolean;

type Token = {
  readonly text: string;
  readonly accessor: string;
  /** Storage id, as it is in the names of its rows. */
  readonly id: string;
  readonly made: Fact;
  readonly parent: Token | undefined;
  /** 0 is unlimited. */
  readonly uses: number;
  readonly spent: Fact[];
  readonly revoked: Fact[];
  /** Revocations of this token alone, which leave its children valid. */
  readonly orphaned: Fact[];
  readonly hole: Event<string>[];
  /** For the token of a login, the changes of its user's password. A rejoin ends the logins with one that a lost write replaced. */
  readonly passwords: readonly Event<unknown>[];
};

const TOKEN_ROW = /^local\/token\/id\//;
/** Much longer than any clock jump. */
const TTL = '768h';
const KEPT_TOKENS = 12;

function alive(token: Token, held: Held): boolean {
  if (!held(token.made) || token.revoked.some(held) || token.orphaned.some(held)) return false;
  if (token.uses > 0 && token.spent.filter(held).length >= token.uses) return false;
  const { parent } = token;
  return parent === undefined || parent.orphaned.some(held) || alive(parent, held);
}

/** Whether a lost write may have ended the token. A rejoin applies it, at a moment that a client cannot know. */
function mayHaveEnded({ revoked, orphaned, spent, passwords, parent }: Token, held: Held): boolean {
  const endings = [...revoked, ...orphaned, ...spent, ...passwords.map(({ fact }) => fact)];
  return !endings.every(held) || (parent !== undefined && mayHaveEnded(parent, held));
}

export class Tokens {
  readonly #tokens: Token[] = [];
  #written = 0;

  async act(tenant: Tenant): Promise<void> {
    const { random } = tenant;
    const token = this.#tokens[random.below(Math.max(1, this.#tokens.length))];
    if (token === undefined) return this.#make(tenant, undefined);
    switch (
      random.pick([
        'make',
        'child',
        'child',
        'child',
        'use',
        'use',
        'use',
        'use',
        'revoke',
        'orphan',
        'hole',
        'peek',
      ])
    ) {
      case 'make':
        return this.#make(tenant, undefined);
      case 'child':
        // Usually a child of the newest token, so that trees grow deep.
        return this.#make(tenant, this.#mayBear(random.chance(0.6) ? (this.#tokens.at(-1) ?? token) : token));
      case 'use':
        return this.#use(tenant, token);
      case 'revoke':
        return this.#revoke(tenant, token);
      case 'orphan':
        return this.#orphan(tenant, token);
      case 'hole':
        return this.#write(tenant, token);
      default:
        return this.#peek(tenant, token);
    }
  }

  /** Takes over the token of a login. */
  adopt(body: Json, fact: Fact, passwords: Token['passwords']): void {
    const auth = body['auth'] as { client_token: string; accessor: string };
    this.#add(auth, fact, undefined, 0, passwords);
  }

  async #make(tenant: Tenant, parent: Token | undefined): Promise<void> {
    const uses = parent === undefined && tenant.random.chance(0.3) ? 1 + tenant.random.below(3) : 0;
    const done = await tenant.do({
      what: `token${parent === undefined ? '' : ` below ${parent.accessor}`}${uses > 0 ? ` of ${uses} uses` : ''}`,
      operation: 'update',
      path: 'auth/token/create',
      body: { policies: [TENANT_POLICY], ttl: TTL, ...(uses > 0 && { num_uses: uses }) },
      token: parent?.text ?? tenant.rootToken,
      writes: accessorRow,
      judge: ({ status, held }) => this.#check(parent, status, held),
    });
    const auth = done.body['auth'] as { client_token: string; accessor: string } | undefined;
    if (done.ok && done.fact !== undefined && auth !== undefined) this.#add(auth, done.fact, parent, uses);
  }

  #mayBear(token: Token): Token | undefined {
    return token.uses > 0 ? undefined : token;
  }

  #add(
    auth: { readonly client_token: string; readonly accessor: string },
    made: Fact,
    parent: Token | undefined,
    uses: number,
    passwords: Token['passwords'] = [],
  ): void {
    const id = keyIn(made, TOKEN_ROW)?.slice('local/token/id/'.length) ?? '';
    const { client_token: text, accessor } = auth;
    const fresh = { spent: [], revoked: [], orphaned: [], hole: [] };
    this.#tokens.push({ text, accessor, id, made, parent, uses, passwords, ...fresh });
    if (this.#tokens.length > KEPT_TOKENS) this.#tokens.shift();
  }

  async #use(tenant: Tenant, token: Token): Promise<void> {
    const done = await tenant.do({
      what: `use of ${token.accessor}`,
      operation: 'read',
      path: 'auth/token/lookup-self',
      token: token.text,
      ...(token.uses > 0 && { writes: new RegExp(`^local/token/id/${token.id}$`) }),
      judge: ({ status, held }) => this.#check(token, status, held),
    });
    if (done.ok && done.fact !== undefined) token.spent.push(done.fact);
  }

  async #revoke(tenant: Tenant, token: Token): Promise<void> {
    const way = tenant.random.pick(['revoke', 'revoke-accessor', 'revoke-self'] as const);
    // Revoking itself also consumes a use.
    if (way === 'revoke-self' && token.uses > 0) return;
    const done = await tenant.do({
      what: `${way} of ${token.accessor}`,
      operation: 'update',
      path: `auth/token/${way}`,
      body:
        way === 'revoke'
          ? { token: token.text }
          : way === 'revoke-accessor'
            ? { accessor: token.accessor }
            : {},
      token: way === 'revoke-self' ? token.text : tenant.rootToken,
      writes: new RegExp(`^local/token/id/${token.id}$`),
      mayDoNothing: true,
      judge: ({ status, held, fact }): CheckResult =>
        status === 204 && fact === undefined && alive(token, held) && !mayHaveEnded(token, held)
          ? ['R1', 'no record has it']
          : undefined,
    });
    if (!done.ok || done.fact === undefined) return;
    token.revoked.push(done.fact);
    // Descendants are invalid at once, however late they are cleaned up.
    const below = this.#tokens.filter(
      (one) => one.parent?.parent === token || one.parent?.parent?.parent === token,
    );
    const last = below.at(-1);
    if (last !== undefined) await this.#use(tenant, last);
  }

  async #orphan(tenant: Tenant, token: Token): Promise<void> {
    const done = await tenant.do({
      what: `revoke-orphan of ${token.accessor}`,
      operation: 'update',
      path: 'auth/token/revoke-orphan',
      body: { token: token.text },
      token: tenant.rootToken,
      writes: new RegExp(`^local/token/id/${token.id}$`),
      mayDoNothing: true,
      judge: ({ status, held, fact }): CheckResult =>
        status === 204 && fact === undefined && alive(token, held) && !mayHaveEnded(token, held)
          ? ['R1', 'no record has it']
          : undefined,
    });
    if (done.ok && done.fact !== undefined) token.orphaned.push(done.fact);
  }

  async #write(tenant: Tenant, token: Token): Promise<void> {
    if (token.uses > 0) return;
    const value = `${CANARY}${tenant.name}-hole-${this.#written++}`;
    const done = await tenant.do({
      what: `cubbyhole of ${token.accessor}`,
      operation: 'update',
      path: 'cubbyhole/x',
      body: { value },
      token: token.text,
      writes: new RegExp(`^local/cubbyhole/${token.id}/`),
      judge: ({ status, held }) => this.#check(token, status, held),
    });
    if (done.ok && done.fact !== undefined) token.hole.push({ fact: done.fact, what: value });
  }

  async #peek(tenant: Tenant, token: Token): Promise<void> {
    if (token.uses > 0) return;
    await tenant.do({
      what: `look into the cubbyhole of ${token.accessor}`,
      operation: 'read',
      path: 'cubbyhole/x',
      token: token.text,
      judge: ({ status, body, held }) => {
        const verdict = this.#check(token, status === 404 ? 200 : status, held);
        if (verdict !== undefined || (status !== 200 && status !== 404)) return verdict;
        const expected = inHistory(token.hole, held).at(-1);
        const got = status === 200 ? (body['data'] as { value?: string }).value : undefined;
        return got === expected
          ? undefined
          : ['R6', `has ${expected ?? 'nothing'} and shows ${got ?? 'nothing'}`];
      },
    });
  }

  /** Checks that a valid token is accepted and an invalid one is rejected. */
  #check(token: Token | undefined, status: number, held: Held): CheckResult {
    if (token === undefined || (status !== 200 && status !== 204 && status !== 403)) return undefined;
    const lives = alive(token, held);
    if (status === 403)
      return lives && !mayHaveEnded(token, held)
        ? ['R6', 'the token was refused, and nobody has ended it']
        : undefined;
    return lives ? undefined : ['R21', 'the token was taken, and it or one above it was ended'];
  }
}

/**
 * Uses a token with a TTL of seconds until just after its expiry, renewing it for as long as possible. The max TTL must hold
 * (R26).
 */
export async function shortLife(tenant: Tenant): Promise<void> {
  const { world, machine, rootToken, random } = tenant;
  const renewed = random.chance(0.5);
  const life = renewed ? '5' : '2';
  const body = renewed ? { ttl: '3s', explicit_max_ttl: '5s' } : { ttl: '2s' };
  const made = await world.operations.call('token', machine, {
    operation: 'update',
    path: 'auth/token/create',
    body: { ...body, policies: ['default'], no_parent: true },
    token: rootToken,
    subject: '',
    value: life,
  });
  const auth = made.body['auth'] as { client_token: string; accessor: string } | undefined;
  if (made.outcome !== 'acknowledged' || auth === undefined) return;
  const end = (made.answered ?? world.now) + Number(life) * 1000;
  const token = auth.client_token;
  let good = true;
  let renewals = 0;
  for (const moment of [
    end - 2600,
    end - 1400,
    end - 500,
    end + random.between(2, 60),
    end + random.between(60, 900),
  ]) {
    await world.scheduler.sleep(moment - world.now);
    if (!world.busy) return;
    // The TTL starts at some moment after the request was sent. Renewals count in whole seconds, so the last second is uncertain.
    const sureUntil = made.invoked + (renewals > 0 ? 4000 : renewed ? 3000 : 2000);
    if (good) await mustLive(tenant, machine, made, token, sureUntil);
    if (renewed && moment !== end - 1400) {
      const path = 'auth/token/renew-self';
      const before = world.now;
      good &&= succeeded(await machine.call('update', path, { token, body: { increment: '1h' } }));
      // A slow request may have reached the server after the expiry.
      good &&= world.now - before < 200;
      renewals += 1;
    }
    await world.operations.call('use', machine, {
      operation: 'read',
      path: 'auth/token/lookup-self',
      token,
      subject: auth.accessor,
      value: token,
    });
  }
}

/** Checks that a token is valid before its expiry, provided that the clock that issued it still applies. */
async function mustLive(
  tenant: Tenant,
  machine: Machine,
  made: Operation,
  token: string,
  sureUntil: number,
): Promise<void> {
  await perform(tenant.world, machine, {
    what: `use of #${made.number} before its end`,
    operation: 'read',
    path: 'auth/token/lookup-self',
    token,
    judge: ({ status, held }): CheckResult => {
      const sure =
        made.fact !== undefined &&
        held(made.fact) &&
        made.start === machine.starts &&
        tenant.world.now < sureUntil;
      return status === 403 && sure && !tenant.clocksDiffer()
        ? ['R26', 'it has ended before its time']
        : undefined;
    },
  });
}

/** Wrapping tokens: each response is unwrapped at most once in any history. */
export class Wrappings {
  readonly #wrapped: {
    readonly text: string;
    readonly row: string;
    readonly value: string;
    readonly made: Fact;
    readonly taken: Fact[];
  }[] = [];
  #written = 0;

  async act(tenant: Tenant): Promise<void> {
    const wrapped = this.#wrapped[tenant.random.below(Math.max(1, this.#wrapped.length))];
    if (wrapped === undefined || tenant.random.chance(0.4)) return this.#wrap(tenant);
    const done = await tenant.do({
      what: 'unwrap',
      operation: 'update',
      path: 'sys/wrapping/unwrap',
      token: wrapped.text,
      writes: new RegExp(`^${wrapped.row}$`),
      judge: ({ status, body, held }): CheckResult => {
        const there = held(wrapped.made) && !wrapped.taken.some(held);
        if (status === 400 && JSON.stringify(body).includes('wrapping token is not valid')) {
          return there && wrapped.taken.length === 0
            ? ['R6', 'refused, and nobody has unwrapped it']
            : undefined;
        }
        if (status !== 200) return undefined;
        if (!there) return ['R21', 'a wrapped answer was given out twice'];
        const { value } = (body['data'] ?? {}) as { value?: string };
        return value === wrapped.value ? undefined : ['R6', `wrapped ${wrapped.value}, unwrapped ${value}`];
      },
    });
    if (done.ok && done.fact !== undefined) wrapped.taken.push(done.fact);
  }

  async #wrap(tenant: Tenant): Promise<void> {
    const value = `${CANARY}${tenant.name}-wrapped-${this.#written++}`;
    const done = await tenant.do({
      what: 'wrap',
      operation: 'update',
      path: 'sys/wrapping/wrap',
      body: { value },
      wrapTtlMs: 400 * 3_600_000,
      token: tenant.rootToken,
      writes: accessorRow,
    });
    const info = done.body['wrap_info'] as { token?: string } | undefined;
    if (!done.ok || done.fact === undefined || info?.token === undefined) return;
    const row = keyIn(done.fact, TOKEN_ROW) ?? '';
    this.#wrapped.push({ text: info.token, row, value, made: done.fact, taken: [] });
    if (this.#wrapped.length > 3) this.#wrapped.shift();
  }
}
