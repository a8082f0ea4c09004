/** The value of `auto_join`: a provider of go-discover and its settings. */
import { didYouMean } from '@holdfast/api/suggest';
import { parseBool } from '@holdfast/api/values';

const SETTINGS = {
  k8s: ['kubeconfig', 'namespace', 'label_selector', 'field_selector', 'host_network'],
  aws: [
    ...['region', 'tag_key', 'tag_value', 'addr_type', 'service', 'endpoint'],
    ...['access_key_id', 'secret_access_key', 'session_token'],
  ],
  gce: ['project_name', 'zone_pattern', 'tag_value', 'label_key', 'label_value', 'credentials_file'],
  azure: [
    ...['tenant_id', 'client_id', 'secret_access_key', 'subscription_id'],
    ...['tag_name', 'tag_value', 'resource_group', 'vm_scale_set'],
  ],
} as const;

type Provider = keyof typeof SETTINGS;

/** A setting that is not given is ''. */
export type Query<P extends Provider> = { readonly provider: P } & {
  readonly [Name in (typeof SETTINGS)[P][number]]: string;
};

export type AutoJoin = { [P in Provider]: Query<P> }[Provider];

const USE_ADDRESSES = 'list the nodes, or their load balancer, in "leader_api_addr"';

/**
 * Parses the value. Throws AutoJoinError, whose message holds no secret. Unknown keys are ignored as in Vault, unless they look
 * like a typo.
 */
export function parseAutoJoin(text: string): AutoJoin {
  const pairs = parsePairs(text);
  const provider = pairs.get('provider') ?? '';
  if (!isProvider(provider)) {
    const what = provider === '' ? 'no provider is given' : `provider "${provider}" is not supported`;
    throw new AutoJoinError(`${what}: use one of ${Object.keys(SETTINGS).join(', ')}, or ${USE_ADDRESSES}`);
  }
  const known: readonly string[] = SETTINGS[provider];
  for (const [index, key] of [...pairs.keys()].entries()) {
    const hint = key === 'provider' || known.includes(key) ? '' : didYouMean(key, known);
    if (hint !== '') throw new AutoJoinError(`pair ${index + 1} has an unknown key${hint}`);
  }
  // The compiler cannot see that these are the names of this provider.
  const query = Object.fromEntries(
    ['provider', ...known].map((name) => [name, pairs.get(name) ?? '']),
  ) as AutoJoin;
  const mistake = mistakeIn(query);
  if (mistake !== undefined) throw new AutoJoinError(mistake);
  return query;
}

/**
 * Validates the auto-join query of a join request, which needs no token. The query must not read the server's files, or send the
 * server's credentials to a host of its choice. Throws AutoJoinError.
 */
export function checkRequestedAutoJoin(text: string): void {
  const setting = privilegedSetting(parseAutoJoin(text));
  if (setting === undefined) return;
  throw new AutoJoinError(`${setting} is allowed only in "retry_join" of the server's configuration`);
}

function privilegedSetting(query: AutoJoin): string | undefined {
  switch (query.provider) {
    case 'k8s':
      return query.kubeconfig === '' ? undefined : 'kubeconfig';
    case 'aws':
      return query.endpoint === '' ? undefined : 'endpoint';
    case 'gce':
      return query.credentials_file === '' ? undefined : 'credentials_file';
    case 'azure':
      return undefined;
  }
}

function isProvider(name: string): name is Provider {
  return Object.hasOwn(SETTINGS, name);
}

function mistakeIn(query: AutoJoin): string | undefined {
  switch (query.provider) {
    case 'k8s':
      return parseBool(query.host_network || 'false') === undefined
        ? 'host_network must be true or false'
        : undefined;
    case 'aws':
      if (query.service === 'ecs') return `service=ecs is not supported: ${USE_ADDRESSES}`;
      if (query.endpoint !== '' && !/^https?:$/.test(URL.parse(query.endpoint)?.protocol ?? '')) {
        return 'endpoint must be a URL such as https://ec2.eu-central-1.amazonaws.com';
      }
      if ((query.access_key_id === '') !== (query.secret_access_key === '')) {
        return 'provider aws needs both access_key_id and secret_access_key, or neither';
      }
      return query.tag_key === '' ? 'provider aws needs tag_key and tag_value' : undefined;
    case 'gce':
      return (query.label_key === '') !== (query.label_value === '') ||
        query.tag_value + query.label_key === ''
        ? 'provider gce needs tag_value, or label_key and label_value'
        : undefined;
    case 'azure': {
      const given = [query.tag_name, query.tag_value, query.resource_group, query.vm_scale_set].map(Boolean);
      const [name, value, group, scaleSet] = given;
      return name === value && group === scaleSet && name !== group
        ? undefined
        : 'provider azure needs either tag_name and tag_value, or resource_group and vm_scale_set';
    }
  }
}

// The syntax of go-discover: `key=value` pairs with spaces between them. A key or value with a space or "=" is written in double
// quotes, with Go's escapes.
//
// A value may be a secret, and after a quoting mistake a part of it is read as a key. So errors count the pairs and quote nothing.

class AutoJoinError extends Error {
  override readonly name = 'AutoJoinError';
}

const WORD = String.raw`"(?:[^"\\]|\\.)*"|[^\s="][^\s=]*`;
const PAIR = new RegExp(String.raw`\s*(${WORD})\s*=\s*(${WORD})(?![^\s=])(\s*=)?`, 'sy');
const ESCAPE = /\\(?:x[\da-fA-F]{2}|u[\da-fA-F]{4}|U[\da-fA-F]{8}|[0-3][0-7]{2}|.)/gs;

const ESCAPED: Readonly<Record<string, string>> = {
  ...{ a: '\x07', b: '\b', f: '\f', n: '\n', r: '\r', t: '\t', v: '\v' },
  ...{ '\\': '\\', '"': '"' },
};

/** Parses the pairs. Throws AutoJoinError. */
export function parsePairs(text: string): ReadonlyMap<string, string> {
  const pairs = new Map<string, string>();
  const end = text.trimEnd().length;
  for (let at = 0; at < end; at = PAIR.lastIndex) {
    const mistake = (what: string) => new AutoJoinError(`pair ${pairs.size + 1} ${what}`);
    PAIR.lastIndex = at;
    const [, quotedKey, quotedValue, secondEquals] = PAIR.exec(text) ?? [];
    if (quotedKey === undefined || quotedValue === undefined) {
      throw mistake('is not of the form key=value or key="value"');
    }
    if (secondEquals !== undefined) {
      throw mistake('has no value, or one with "=" that is not in double quotes');
    }
    const [key, value] = [unquoted(quotedKey), unquoted(quotedValue)];
    if (key === undefined || value === undefined) throw mistake('has an invalid escape sequence');
    if (pairs.has(key)) throw mistake('repeats an earlier key');
    pairs.set(key, value);
  }
  return pairs;
}

function unquoted(word: string): string | undefined {
  if (!word.startsWith('"')) return word;
  const inner = word.slice(1, -1);
  const isValid = (inner.match(ESCAPE) ?? []).every((sequence) => characterOf(sequence) !== undefined);
  return isValid ? inner.replace(ESCAPE, (sequence) => characterOf(sequence) ?? '') : undefined;
}

function characterOf(sequence: string): string | undefined {
  const body = sequence.slice(1);
  if (body.length === 1) return ESCAPED[body];
  const code = /^\d/.test(body) ? Number.parseInt(body, 8) : Number.parseInt(body.slice(1), 16);
  return code <= 0x10ffff ? String.fromCodePoint(code) : undefined;
}
