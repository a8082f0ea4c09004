/**
 * Settings that Vault and OpenBao store but ignore, and that Holdfast rejects as new input. An import or a restore reduces such a
 * setting to the part that has an effect on the source, the server that the data comes from.
 *
 * Invariant: no rule widens access. A list of servers or CAs of which nothing would be left stays as it is, and its item fails.
 */
import type { Endpoint } from './endpoint.ts';
import { LDAP_SETTINGS, PAGE_SIZE_MAX } from './endpoints/ldap-connection.ts';
import { certificatesPem, hasDamagedBlock, pem, rawBlocks } from './pem.ts';

declare function atob(base64: string): string;

type Settings = ReadonlyMap<string, unknown>;

type Rule = {
  /** The endpoints that the rule applies to, each as a backend and a path. Absent means every endpoint. */
  readonly at?: readonly string[];
  readonly names: readonly string[];
  /** Called with a value that is set. Returns the same value if all of it has an effect, and otherwise another of the same type. */
  readonly effective: (value: unknown, all: Settings, name: string) => unknown;
  /** Follows the name of the field in a note, which never shows the value. */
  readonly change: string;
};

const LDAP = ['ldap config', 'ldap-auth config'];
const LDAP_URL = /^(ldaps?:\/\/)(?:[^/?#]*@)?((?:[\w.-]+|\[[\da-f:.]+\])(?::\d+)?):?(?:[/?#].*)?$/i;
/** Go skips a block that does not begin its line. */
const FIRST_BLOCK = /^-----BEGIN .*?-----END [^-]*-----/ms;
const PRIVATE = 'PRIVATE KEY';
/** PEM text that is itself in base64. */
const WRAPPED = /^LS0tLS1[A-Za-z\d+/]*={0,2}$/;

const RULES: readonly Rule[] = [
  {
    at: LDAP,
    names: ['url', 'rotation_url'],
    effective: (list) => ldapServers(String(list)),
    change: 'keeps only the scheme, host and port of each LDAP URL; the source ignores the rest',
  },
  {
    at: ['ldap-auth config'],
    names: ['groupfilter'],
    effective: (filter, all) => (searchesGroups(all) || looksLikeFilter(String(filter)) ? filter : ''),
    change: 'is cleared: it is malformed, and the source does not search for groups with it',
  },
  {
    at: LDAP,
    names: ['groupattr'],
    effective: (name, all) =>
      all.get('groupdn') || all.get('use_token_groups') || /^[\w.;-]+$/.test(String(name)) ? name : '',
    change: 'is cleared: it is malformed, and the source ignores it without groupdn',
  },
  {
    at: LDAP,
    names: ['max_page_size'],
    effective: (size) => (Number(size) > PAGE_SIZE_MAX ? PAGE_SIZE_MAX : size),
    change: `is lowered to ${PAGE_SIZE_MAX}; searches find the same entries`,
  },
  {
    at: LDAP,
    names: ['dereference_aliases'],
    effective: (mode) => (/^(?:finding|searching|always)$/i.test(String(mode)) ? mode : 'never'),
    change: 'is set to "never": the source follows no alias with its value',
  },
  {
    at: ['ldap-auth config'],
    names: ['schema'],
    effective: (schema) =>
      LDAP_SETTINGS.schema.choices.find((one) => one === String(schema).toLowerCase()) ?? '',
    change: 'is corrected or cleared: logins ignore it, but check it before you rotate the bind password',
  },
  {
    at: ['cert certs/{name}'],
    names: ['ocsp_ca_certificates'],
    effective(text, all) {
      const isUseless = String(text).includes('-----') && certificatesPem(String(text)) === '';
      return isUseless && !all.get('ocsp_enabled') ? '' : text;
    },
    change: 'is cleared: it has no certificate, and the source ignores it without ocsp_enabled',
  },
  {
    at: ['aws config/root', 'aws-auth config/client'],
    names: ['role_arn'],
    effective: (arn, all) => (all.get('identity_token_audience') ? arn : ''),
    change: 'is cleared: the source ignores it without identity_token_audience',
  },
  {
    at: ['aws-auth config/client'],
    names: ['identity_token_ttl'],
    effective: (ttl, all) => (all.get('identity_token_audience') || ttl === 3600 ? ttl : 0),
    change: 'is cleared: the source ignores it without identity_token_audience',
  },
  {
    at: ['aws-auth config/client'],
    names: ['allowed_sts_header_values'],
    effective(names) {
      const isName = (name: unknown) => /^[\w-]*$/.test(String(name));
      return Array.isArray(names) && !names.every(isName) ? names.filter(isName) : names;
    },
    change: 'loses the entries that are not header names',
  },
  {
    at: ['jwt config'],
    names: ['jwks_ca_pem', 'oidc_discovery_ca_pem'],
    effective: (text, all, name) =>
      all.get(name.replace('ca_pem', 'url')) || certificatesPem(String(text)) !== '' ? text : '',
    change: 'is cleared: it has no certificate, and the source ignores it without its URL',
  },
  {
    names: ['token_ttl', 'ttl'],
    effective(ttl, all) {
      const max = Number(all.get('token_max_ttl'));
      return max > 0 && Number(ttl) > max ? max : ttl;
    },
    change: 'is lowered to token_max_ttl, at which the source caps it',
  },
];

const PUBLIC_FIELD_RULE: Omit<Rule, 'names'> = {
  effective: publicPart,
  change:
    'loses its private keys and damaged PEM blocks, which the source ignores; replace a key that readers may have seen',
};

/** Returns the settings as they take effect on the source. Calls `note` for each change. */
export function effectiveSettings<V>(
  { backend, path, fields }: Endpoint,
  settings: Iterable<readonly [string, V]>,
  note: (text: string) => void,
): ReadonlyMap<string, V> {
  const all = new Map(settings);
  const rules = RULES.filter(({ at }) => at?.includes(`${backend} ${path}`) ?? true);
  rules.push({ ...PUBLIC_FIELD_RULE, names: [...all.keys()].filter((name) => fields[name]?.public) });
  for (const { names, effective, change } of rules) {
    for (const name of names) {
      const stored = all.get(name);
      const value = stored && effective(stored, all, name);
      if (value === stored) continue;
      // A rule keeps the type of its value.
      all.set(name, value as V);
      note(`${name} ${change}`);
    }
  }
  return all;
}

/**
 * Keeps the first PEM block of each entry. Vault and OpenBao trust only the first PEM block of each entry in a list of public
 * keys, and Holdfast would trust them all.
 */
export function firstKeys(
  field: string,
  entries: readonly string[],
  note: (text: string) => void,
): readonly string[] {
  const kept = entries.map((entry) =>
    entry.split('-----BEGIN ').length > 2 ? (FIRST_BLOCK.exec(entry)?.[0] ?? entry) : entry,
  );
  if (kept.some((entry, at) => entry !== entries[at]))
    note(`each entry of ${field} keeps only its first PEM block; the source ignores the rest`);
  return kept;
}

/** The source splits at every comma, also within a base DN, and skips the parts that it cannot dial. */
function ldapServers(list: string): string {
  const parts = list.split(',').flatMap((part) => part.trim() || []);
  if (parts.every((part) => LDAP_URL.test(part) && !/[@?#]|:$/.test(part))) return list;
  return parts.flatMap((part) => LDAP_URL.exec(part)?.slice(1).join('') ?? []).join() || list;
}

function searchesGroups(all: Settings): boolean {
  return Boolean(all.get('groupdn')) && !all.get('use_token_groups');
}

function looksLikeFilter(filter: string): boolean {
  return filter.includes('=') && filter.split('(').length === filter.split(')').length;
}

/** Removes private keys from a string, or from the strings in a list or an object. */
function publicPart(value: unknown): unknown {
  if (typeof value === 'string') return publicBlocks(value);
  if (typeof value !== 'object' || value === null) return value;
  const before = value instanceof Map ? [...value] : Object.entries(value);
  const after = before.map(([name, one]) => [name, publicPart(one)] as const);
  if (after.every(([, one], at) => one === before[at]?.[1])) return value;
  if (Array.isArray(value)) return after.map(([, one]) => one);
  return value instanceof Map ? new Map(after) : Object.fromEntries(after);
}

function publicBlocks(given: string): string {
  const compact = given.replaceAll(/\s/g, '');
  const text = compact.length % 4 === 0 && WRAPPED.test(compact) ? atob(compact) : given;
  if (!text.includes(`${PRIVATE}-----`) && !hasDamagedBlock(text)) return given;
  const kept = [...rawBlocks(text)].filter(
    ({ label }) => !label.includes(PRIVATE) && label !== 'EC PARAMETERS',
  );
  return kept.map(({ label, base64 }) => pem(label, base64.replaceAll(/\s/g, ''))).join('') || given;
}
