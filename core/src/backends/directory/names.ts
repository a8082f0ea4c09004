/** Escaping and parsing of names in filters (RFC 4515) and distinguished names (RFC 4514). */
import { concat, fromHex, tryText, utf8 } from '../../base/bytes.ts';

/** One unescaped `type=value` of a DN. `end` is its end offset in the DN. */
export type NamePart = { readonly type: string; readonly value: string; readonly end: number };

/**
 * The maximum length of user, group and account names. Active Directory's userPrincipalName allows 1,024 characters, but no real
 * one is that long.
 */
export const NAME_LENGTH_MAX = 256;

export function isAttributeName(name: string): boolean {
  return /^[a-z][\w-]*$/i.test(name);
}

/** Whether a name can be sent to a directory and be part of a storage key. */
export function isUsableName(name: string): boolean {
  return name.trim() !== '' && name.length <= NAME_LENGTH_MAX && !/[\p{Cc}\p{Cs}]/u.test(name);
}

/** Escapes a value for use in a search filter. */
export function escapeFilterValue(value: string): string {
  return value.replace(/[*()\\\0]/g, hexEscape);
}

/** Escapes a value for use in a DN. */
export function escapeDnValue(value: string): string {
  return value.replace(/^[ #]| $|["+,;<>=\\\0]/g, hexEscape);
}

/** Normalizes case, Unicode form and spaces, which no directory distinguishes. */
export function normalized(name: string): string {
  return name.normalize('NFKC').toLowerCase().replace(/\s+/g, ' ').trim();
}

/**
 * Returns the form that all spellings of a name share. Directories ignore case, compatibility forms and extra spaces (RFC 4518),
 * and Active Directory ignores accents too.
 */
export function folded(name: string): string {
  return name
    .normalize('NFKD')
    .toLowerCase()
    .toUpperCase()
    .toLowerCase()
    .replace(/[\p{M}\p{Default_Ignorable_Code_Point}\p{Cf}]/gu, '')
    .replaceAll('ς', 'σ')
    .replace(/\s+/g, ' ')
    .trim();
}

/** Parses a DN, or returns undefined if it is malformed. */
export function parseDn(dn: string): readonly NamePart[] | undefined {
  const part = /\s*([\w.-]+)\s*= *((?:\\.|[^\\,+;])*)(?:[,+;]|$)/sy;
  const parts: NamePart[] = [];
  while (part.lastIndex < dn.length) {
    const [, type, escaped = ''] = part.exec(dn) ?? [];
    const value = type === undefined ? undefined : unescaped(escaped);
    if (type === undefined || value === undefined) return undefined;
    parts.push({ type, value, end: part.lastIndex });
  }
  return parts.length === 0 ? undefined : parts;
}

export function isSameDn(a: string, b: string): boolean {
  const compared = (dn: string) => JSON.stringify(parseDn(dn)?.map(({ type, value }) => [type, value]) ?? dn);
  return compared(a).toLowerCase() === compared(b).toLowerCase();
}

function unescaped(value: string): string | undefined {
  const pieces: string[] = [...(value.match(/\\[\da-f]{2}|\\.|[^\\ ]+| /gis) ?? [])];
  while (pieces.at(-1) === ' ') pieces.pop();
  const bytesOf = (piece: string) =>
    piece.startsWith('\\') ? (fromHex(piece.slice(1)) ?? utf8(piece.slice(1))) : utf8(piece);
  return tryText(concat(...pieces.map(bytesOf)));
}

function hexEscape(character: string): string {
  return `\\${character.charCodeAt(0).toString(16).padStart(2, '0')}`;
}
