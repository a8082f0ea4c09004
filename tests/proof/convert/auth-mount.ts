/** What the areas of the auth methods share. */
import assert from 'node:assert/strict';
import type { AnyJson, ApiOptions } from '../../../tools/cluster/api.ts';
import type { Site } from '../../../tools/cluster/builder.ts';
import { type Area, type Checks, findingAt, sameReads } from './area.ts';

type Body = Readonly<Record<string, unknown>>;
type Context = Parameters<Area>[1];

/** Token settings, none of which has its default value. */
export const TOKEN_FIELDS = {
  token_ttl: 1800,
  token_max_ttl: 7200,
  token_explicit_max_ttl: 9000,
  token_period: 1500,
  token_policies: ['a', 'b'],
  token_no_default_policy: true,
  token_bound_cidrs: ['127.0.0.0/8', '10.0.0.1/32'],
  token_num_uses: 50,
  token_type: 'service',
  alias_metadata: { team: 'shop' },
};

export const OLD_TOKEN_FIELDS = {
  policies: ['old'],
  ttl: 1200,
  max_ttl: 6000,
  period: 900,
  num_uses: 40,
  bound_cidrs: ['127.0.0.0/8'],
};

/** Those of them that an auth method has. Vault ignores the others, and Holdfast refuses them. */
export function oldTokenFields(...names: readonly (keyof typeof OLD_TOKEN_FIELDS)[]): Body {
  return Object.fromEntries(names.map((name) => [name, OLD_TOKEN_FIELDS[name]]));
}

/** Parts of paths, deprecated twins, and a setting of OpenBao that excludes `token_bound_cidrs`. */
const NOT_SET = [
  'name',
  'role',
  'role_name',
  'username',
  ...Object.keys(OLD_TOKEN_FIELDS),
  'token_strictly_bind_ip',
];

/** Enables an auth method on the source. Paths are relative to it. */
export async function authMount(source: Site, type: string, name: string) {
  await source.must('POST', `sys/auth/${name}`, { type });
  const at = (path: string) => `auth/${name}/${path}`;
  const written = new Set<string>();
  async function write(path: string, body: Body): Promise<void> {
    await source.must('POST', at(path), body);
    written.add(at(path));
  }
  const tryLogin = (site: Site, body: Body, path = 'login', options: Partial<ApiOptions> = {}) =>
    site.call('POST', at(path), body, { token: '', ...options });
  return {
    at,
    write,
    tryLogin,
    /** Fails unless `body` or `except` has each field that the source's help names. */
    async writeAll(path: string, body: Body, except: readonly string[] = []): Promise<void> {
      const help: string = (await source.must('GET', `${at(path)}?help=1`)).help;
      const fields = [...help.matchAll(/^ {4}(\w+) \(.*\)$/gm)].map(([, field = '']) => field);
      assert.notEqual(fields.length, 0, help);
      const missing = fields.filter(
        (field) => ![...Object.keys(body), ...NOT_SET, ...except].includes(field),
      );
      assert.deepEqual(missing, [], `${at(path)} also takes ${missing}`);
      await write(path, body);
    },
    /** Compares the reads of all that was written, and of `more`. */
    sameReads: (more: readonly string[] = [], except: readonly string[] = []) =>
      sameReads(source, [...written, ...more.map(at)], except),
    /** Logs in on the source. */
    async login(body: Body, path = 'login', options: Partial<ApiOptions> = {}) {
      const logIn = async (site: Site) =>
        (await site.must('POST', at(path), body, { token: '', ...options })).auth;
      const before = await logIn(source);
      const renew = (site: Site, shown = options) =>
        site.call('POST', 'auth/token/renew', { token: before.client_token }, shown);
      return {
        renew,
        /** The token works but is not renewed, and a new login gets the same entity and rights. */
        logsInAgain: (refusal: RegExp) => async (target: Site) => {
          await target.must('POST', 'auth/token/lookup', { token: before.client_token });
          assert.match((await renew(target)).text, refusal);
          assert.deepEqual(rightsOf(await logIn(target)), rightsOf(before));
        },
        /** The token is renewed, and a new login gets the same entity and rights. */
        async carriesOn(target: Site): Promise<void> {
          const { status, text, json } = await renew(target);
          assert.equal(status, 200, `${at(path)}: ${text}`);
          assert.deepEqual(rightsOf(json.auth), rightsOf(before));
          assert.deepEqual(rightsOf(await logIn(target)), rightsOf(before));
        },
      };
    },
  };
}

/** Whether the data begins on Holdfast and goes to OpenBao, which lacks some of its settings. */
export function isNewToOpenBao({ name, exported }: Context): boolean {
  return name === 'openbao' && exported?.origin === 'holdfast';
}

/** The fields of a read that an export drops. */
export function dropped(context: Context, ...more: readonly string[]): readonly string[] {
  return isNewToOpenBao(context) ? ['alias_metadata', ...more] : [];
}

/** The checks of an auth method that OpenBao lacks. */
export async function absentFromOpenBao(source: Site, context: Context, type: string): Promise<Checks> {
  if (!isNewToOpenBao(context)) return {};
  const path = `absent-${type}`;
  await source.must('POST', `sys/auth/${path}`, { type });
  return {
    async [`the ${type} auth method is left out, and named`](target: Site) {
      assert.equal((await target.read('sys/auth'))[`${path}/`], undefined);
      const losses = context.exported?.report().losses ?? [];
      assert.match(findingAt(losses, `auth/${path}/`), /no built-in auth method/);
    },
  };
}

/** Gives the logins through `mount` that are in the group `name` the policy "external". */
export async function externalGroup(source: Site, mount: string, name: string): Promise<void> {
  const { accessor } = await source.read(`sys/auth/${mount}`);
  const { id } = (await source.must('POST', 'identity/group', { type: 'external', policies: 'external' }))
    .data;
  await source.must('POST', 'identity/group-alias', { name, mount_accessor: accessor, canonical_id: id });
}

/** Combines several checks into one. */
export function each(...checks: readonly ((target: Site) => Promise<void>)[]) {
  return async (target: Site): Promise<void> => {
    for (const check of checks) await check(target);
  };
}

/** A TTL of days has reached the maximum, and shrinks with the token's age. */
function rightsOf({ entity_id, policies, metadata, lease_duration }: AnyJson) {
  return { entity_id, policies, metadata, ttl: Math.min(lease_duration, 86_400) };
}
