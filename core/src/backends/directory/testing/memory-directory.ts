/** A directory in memory. Like a real one it ignores case, compatibility forms and surplus spaces in names. */
import { text, utf8 } from '../../../base/bytes.ts';
import {
  type Change,
  type Directories,
  DirectoryFailure,
  type DirectorySession,
  type DirectoryTarget,
  type Entry,
  RESULT,
  type Search,
} from '../../../base/directories.ts';
import { parseDn } from '../names.ts';

type Values = Record<string, string[]>;

export const BASE = 'dc=example,dc=org';
export const PEOPLE = `ou=people,${BASE}`;
export const GROUPS = `ou=groups,${BASE}`;
export const ADMIN = `cn=admin,${BASE}`;

/** The configuration that both the auth method and the engine take. */
export const CONFIG = { url: 'ldap://directory.test', binddn: ADMIN, bindpass: 'first', userdn: PEOPLE };

/** A dynamic role for the LDAP secrets engine. */
export const ROLE = {
  creation_ldif: `dn: cn={{.Username}},${PEOPLE}\ncn: {{.Username}}\nuserPassword: {{.Password}}`,
  deletion_ldif: `dn: cn={{.Username}},${PEOPLE}\nchangetype: delete`,
  default_ttl: 100,
};

/** "¤" stands for a character that only this directory ignores. */
const prepared = (value: string) =>
  value.replaceAll('¤', '').normalize('NFKC').toLowerCase().replace(/\s+/g, ' ').trim();
const keyOf = (dn: string) =>
  parseDn(dn)
    ?.map(({ type, value }) => prepared(`${type}=${value.trim()}`))
    .join('\n') ?? dn;

export class MemoryDirectory implements Directories {
  readonly #entries = new Map<string, { readonly dn: string; readonly values: Values }>();
  /** Only this entry may change others. */
  admin: string = ADMIN;
  isAway = false;
  /** Whether the previous password still binds, as in Active Directory for an hour. */
  acceptsPrevious = false;
  /** A search with more matches fails. */
  sizeLimit = Number.POSITIVE_INFINITY;
  lastUrls: readonly string[] = [];
  /** Wraps each session that a mount opens, so that a test can intercept calls. */
  relay = (session: DirectorySession, _target: DirectoryTarget) => session;
  binds = 0;
  failedBinds = 0;
  /** Runs once, before the next change. */
  beforeChange: (() => void) | undefined;
  /** Runs once, between the next change and its answer. */
  afterChange: (() => void) | undefined;

  /** Each of `people` has the password `<name>-pw`. */
  constructor(...people: readonly string[]) {
    for (const dn of [BASE, PEOPLE, GROUPS]) this.put(dn, {});
    this.put(ADMIN, { userpassword: ['first'] });
    for (const name of people) this.put(`cn=${name},${PEOPLE}`, { cn: [name], userpassword: [`${name}-pw`] });
  }

  put(dn: string, values: Values): void {
    this.#entries.set(keyOf(dn), { dn, values: { objectclass: ['top'], ...values } });
  }

  at(dn: string): Values | undefined {
    return this.#entries.get(keyOf(dn))?.values;
  }

  /** Whether the credentials in an engine response can bind. */
  letsIn({
    username,
    service_account_name: name = username,
    password,
  }: Readonly<Record<string, unknown>>): boolean {
    return this.at(`cn=${name},${PEOPLE}`)?.['userpassword']?.[0] === password;
  }

  losesNextAnswer(): void {
    this.afterChange = () => {
      throw new DirectoryFailure('lost', 'the connection ended');
    };
  }

  readonly keyPairProblem = async () => undefined;

  readonly session: Directories['session'] = async (target, _signal, work) => {
    this.lastUrls = target.urls;
    if (this.isAway) throw new DirectoryFailure('unreached', 'directory.test is away');
    let bound = '';
    const session: DirectorySession = {
      bind: async (name, password) => {
        bound = '';
        this.binds += 1;
        const { userpassword = [], previous = [] } = this.at(name) ?? {};
        if (![...userpassword, ...(this.acceptsPrevious ? previous : [])].includes(password)) {
          this.failedBinds += 1;
          throw new DirectoryFailure('denied', 'invalid credentials', RESULT.invalidCredentials);
        }
        bound = name;
      },
      bindAnonymously: async () => {
        bound = '';
      },
      whoAmI: async () => `dn:${bound}`,
      search: async (search) => {
        const entries = this.#search(search);
        if (entries.length <= this.sizeLimit) return entries;
        throw new DirectoryFailure('refused', 'size limit exceeded', RESULT.sizeLimitExceeded);
      },
      change: async (change) => {
        if (bound !== this.admin) throw new DirectoryFailure('refused', 'insufficient access', 50);
        this.#once('beforeChange');
        this.#change(change);
        this.#once('afterChange');
      },
    };
    return work(this.relay(session, target));
  };

  #once(name: 'beforeChange' | 'afterChange'): void {
    const hook = this[name];
    this[name] = undefined;
    hook?.();
  }

  #search({ base, scope, filter, attributes }: Search): readonly Entry[] {
    if (this.at(base) === undefined)
      throw new DirectoryFailure('refused', 'no such object', RESULT.noSuchObject);
    return [...this.#entries]
      .filter(([key]) => (scope === 'base' ? key === keyOf(base) : key.endsWith(`\n${keyOf(base)}`)))
      .filter(([, { values }]) => matches(filter.match(/[()]|[^()]+/g) ?? [], values))
      .map(([, { dn, values }]) => ({
        dn,
        attributes: new Map(
          attributes.map((name) => name.toLowerCase()).map((name) => [name, values[name]?.map(utf8) ?? []]),
        ),
      }));
  }

  #change(change: Change): void {
    const values = this.at(change.dn);
    if (change.kind === 'add') {
      if (values !== undefined) throw new DirectoryFailure('refused', 'it exists', RESULT.entryAlreadyExists);
      this.put(
        change.dn,
        Object.fromEntries(change.attributes.map((one) => [one.name.toLowerCase(), one.values.map(text)])),
      );
    } else if (values === undefined)
      throw new DirectoryFailure('refused', 'no such object', RESULT.noSuchObject);
    else if (change.kind === 'delete') this.#entries.delete(keyOf(change.dn));
    else {
      values['previous'] = values['userpassword'] ?? [];
      for (const { name, values: given } of change.modifications)
        values[name.toLowerCase()] = given.map(text);
    }
  }
}

/** Takes one filter off `tokens`. */
function matches(tokens: string[], values: Values): boolean {
  const [, head = ''] = tokens.splice(0, 2);
  const results: boolean[] = [];
  while (tokens[0] === '(') results.push(matches(tokens, values));
  tokens.shift();
  if (head === '&') return results.every(Boolean);
  if (head === '|') return results.some(Boolean);
  if (head === '!') return !results[0];
  const [, name = '', pattern = ''] = /^(.*?)=(.*)$/s.exec(head) ?? [];
  const [start = '', ...more] = pattern
    .split('*')
    .map((part) =>
      prepared(part.replace(/\\(..)/g, (_, hex) => String.fromCharCode(Number.parseInt(hex, 16)))),
    );
  if (name === 'memberUid') return values['memberuid']?.includes(pattern) === true;
  const stored = (values[name.toLowerCase()] ?? []).map(prepared);
  return stored.some((value) => (more.length > 0 ? value.startsWith(start) : value === start));
}
