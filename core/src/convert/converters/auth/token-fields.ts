/** The token settings that Vault stores with each role, user or configuration of an auth method, and the login data of its tokens. */

import {
  type OldTokenField,
  shownTokenSettings,
  type TokenSettings,
} from '../../../backends/auth/old-token-fields.ts';
import { TOKEN_TYPES, type TokenParameters } from '../../../backends/auth/token-parameters.ts';
import { shortRange } from '../../../base/cidr.ts';
import type { Json } from '../../../model/logical/request.ts';
import type { Converter } from '../../contract/converter.ts';
import { Unconvertible } from '../../source/storage.ts';
import type { Stored } from '../../source/stored.ts';

/** The stored name of each deprecated field that the method has. It applies while its `token_` counterpart is empty. */
export type Twins = { readonly [name in OldTokenField]?: string };

/** Converts the token settings to the form that a backend stores. */
export function tokenSettings(stored: Stored, twins: Twins = {}): TokenSettings {
  const oldNames: OldTokenField[] = [];
  function either<T extends number | readonly string[]>(name: OldTokenField, read: (field: string) => T): T {
    const current = read(`token_${name}`);
    if (twins[name] === undefined) return current;
    const old = read(twins[name]);
    if (!isGiven(old)) return current;
    oldNames.push(name);
    return isGiven(current) ? current : old;
  }
  const ms = (field: string) => stored.seconds(field) * 1000;
  const duration = (name: OldTokenField) => either(name, ms);
  const list = (name: OldTokenField) => either(name, (field) => stored.texts(field));
  const [ttlMs, maxTtlMs] = [duration('ttl'), duration('max_ttl')];
  const aliasCustomMetadata = stored.pairs('alias_metadata');
  const token: TokenParameters = {
    // Old versions stored a TTL above the maximum, and capped it at each login.
    ttlMs: maxTtlMs > 0 ? Math.min(ttlMs, maxTtlMs) : ttlMs,
    maxTtlMs,
    explicitMaxTtlMs: ms('token_explicit_max_ttl'),
    periodMs: duration('period'),
    policies: list('policies'),
    noDefaultPolicy: stored.flag('token_no_default_policy'),
    boundCidrs: list('bound_cidrs').map(shortRange),
    numUses: either('num_uses', (field) => stored.number(field)),
    ...(stored.has('token_strictly_bind_ip') && { isIpBound: stored.flag('token_strictly_bind_ip') }),
    type: typeOf(stored.raw('token_type')),
    ...(Object.keys(aliasCustomMetadata).length > 0 && { aliasCustomMetadata }),
  };
  if ([ttlMs, maxTtlMs, token.explicitMaxTtlMs, token.periodMs, token.numUses].some((limit) => limit < 0))
    throw new Unconvertible('a TTL or the use count of its tokens is negative');
  return { token, oldNames };
}

/** Converts the token settings to request fields, with durations in seconds. */
export function tokenFields(stored: Stored, twins: Twins = {}): Json {
  return shownTokenSettings(tokenSettings(stored, twins));
}

/**
 * Returns a converter's `login` function that keeps no internal data. `repeated` are the fields of Vault's `internal_data` that
 * only repeat the metadata.
 */
export function renewedByMetadata(...repeated: readonly string[]): NonNullable<Converter['login']> {
  return async (_item, { internal }) => {
    internal.ignore(...repeated);
    return undefined;
  };
}

function isGiven(value: number | readonly string[]): boolean {
  return (typeof value === 'number' ? value : value.length) > 0;
}

/** Returns the token type, which is stored as a number. AppRole stored its name before Vault 1.2. */
function typeOf(stored: unknown): TokenParameters['type'] {
  const type = TOKEN_TYPES.find((name, number) => name === stored || number === (stored || 0));
  if (type === undefined) throw new Unconvertible('its token type is unknown');
  return type;
}
