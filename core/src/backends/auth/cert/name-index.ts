/**
 * An index that finds the roles whose name patterns may match a client certificate. It may find too many, and never too few:
 * `allowsNames` decides. A role needs a match in each of its lists of patterns, so it is enough to index it by one list. An index
 * key is `=` and a whole name, `<` and the text before a pattern's first `*`, or `>` and the text after its last.
 */
import type { Certificate } from '../../../base/x509/certificate.ts';
import type { AllowedNames } from './role.ts';

export type NameIndex = {
  /** The numbers of the roles, by index key. */
  readonly roles: ReadonlyMap<string, number[]>;
  /** The lengths of the prefixes and suffixes among the keys. */
  readonly lengths: readonly number[];
};

/** The empty prefix, which every certificate has. */
const EVERY_NAME = '<';

/**
 * The maximum number of names in a certificate that are looked up. A client chooses the names, and they are looked up before its
 * certificate is verified. Let's Encrypt allows 100.
 */
const NAMES_MAX = 128;

/** Indexes each role under the keys that the fewest roles share. */
export function nameIndexOf(allowed: ReadonlyMap<number, AllowedNames>): NameIndex {
  const choices = [...allowed].map(([role, names]) => [role, keyChoices(names)] as const);
  const uses = new Map<string, number>();
  for (const key of choices.flatMap(([, lists]) => lists.flat())) uses.set(key, (uses.get(key) ?? 0) + 1);
  const sharing = (keys: readonly string[]) =>
    keys.reduce((sum, key) => sum + (key.length === 1 ? allowed.size : 0) + (uses.get(key) ?? 0), 0);
  const roles = new Map<string, number[]>();
  for (const [role, lists] of choices) {
    for (const key of lists.sort((a, b) => sharing(a) - sharing(b))[0] ?? [EVERY_NAME]) {
      roles.getOrInsert(key, []).push(role);
    }
  }
  const affixes = [...roles.keys()].filter((key) => !key.startsWith('='));
  return { roles, lengths: [...new Set(affixes.map((key) => key.length - 1))] };
}

/** Returns the roles that may allow the certificate's names, or undefined if it has too many names to look up. */
export function mayAllow(
  { roles, lengths }: NameIndex,
  { subjectNames, alternativeNames }: Certificate,
): ReadonlySet<number> | undefined {
  const { commonName, organizations, organizationalUnits } = subjectNames;
  const { dnsNames, emailAddresses, uris } = alternativeNames;
  const names = [
    commonName,
    ...dnsNames,
    ...emailAddresses,
    ...uris,
    ...organizations,
    ...organizationalUnits,
  ];
  if (names.length > NAMES_MAX) return undefined;
  const keys = new Set<string>();
  for (const name of names) {
    keys.add(`=${name}`);
    for (const length of lengths) {
      if (length <= name.length)
        keys.add(`<${name.slice(0, length)}`).add(`>${name.slice(name.length - length)}`);
    }
  }
  return new Set([...keys].flatMap((key) => roles.get(key) ?? []));
}

/**
 * Returns the alternative lists of keys under which a role can be indexed. A certificate that the role allows matches a key in
 * each list.
 */
function keyChoices(allowed: AllowedNames): (readonly string[])[] {
  const { any, commonNames, dnsNames, emailAddresses, uris, organizations, organizationalUnits } = allowed;
  return [any, commonNames, dnsNames, emailAddresses, uris, organizations, organizationalUnits].flatMap(
    (patterns) => (patterns?.length ? [patterns.map(prefixKey), patterns.map(suffixKey)] : []),
  );
}

function prefixKey(pattern: string): string {
  return pattern.includes('*') ? `<${pattern.slice(0, pattern.indexOf('*'))}` : `=${pattern}`;
}

function suffixKey(pattern: string): string {
  return pattern.includes('*') ? `>${pattern.slice(pattern.lastIndexOf('*') + 1)}` : `=${pattern}`;
}
