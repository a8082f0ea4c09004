/**
 * The mark: the random characters of a dynamic user's name, which are a keyed hash of its serial number. A cluster that has the
 * mount's seed (the secret key of that hash) therefore recognizes the users that another cluster created, without a record of
 * them, and never claims an unrelated user.
 *
 * The derivation is a stored format: a newer version must recognize the users of an older one.
 */
import { type Bytes, toHex, utf8 } from '../../../base/bytes.ts';
import type { Crypto } from '../../../base/crypto.ts';
import type { Env } from '../../../base/env.ts';
import { base62, uuid, uuidText } from '../../../base/ids.ts';
import { badRequest } from '../../../base/refusal.ts';
import { derivedEntropy } from '../seed.ts';
import { render } from './template.ts';
import { TemplateError } from './template-syntax.ts';

/** The default MySQL template keeps this many characters of a mark: 47 bits. */
export const MARK_LENGTH_MIN = 8;
/** Random characters beyond this length also depend on the role, which distinguishes roles with similar names. */
const MARK_LENGTH = 12;
const UUID_MARK_LENGTH = 16;
const RANDOM_LENGTH_MAX = 256;

export type Naming = {
  readonly template: string;
  /** The keyed hash of the serial number. */
  readonly hash: Bytes;
  readonly roleName: string;
  /** Template variables in addition to DisplayName and RoleName. */
  readonly variables?: Readonly<Record<string, string>>;
};

/** Returns a function that computes the keyed hash of a serial number of this connection and epoch. */
export function serialHasher(
  crypto: Crypto,
  seed: Bytes,
  connection: string,
  epoch: string,
): (serial: number) => Bytes {
  const key = crypto.macKey(seed);
  return (serial) => key.mac(utf8(`user/${connection}/${epoch}/${serial}`));
}

/** Returns the lowercased prefix of a mark in both forms: as `random` writes it, and as `uuid` does. */
export function markPrefixes(hash: Bytes): readonly [string, string] {
  return [
    charactersOf(hash).slice(0, MARK_LENGTH_MIN).toLowerCase(),
    toHex(hash.subarray(16, 16 + MARK_LENGTH_MIN / 2)),
  ];
}

/** Sanitizes a display name. Callers choose it, and statements may put a name where it cannot be escaped reliably. */
export function plainDisplayName(displayName: string): string {
  return displayName.slice(0, 256).replace(/[^\w.@+-]/g, '-');
}

/** Renders a user's name. Throws Refusal 400 if the template fails. */
export function nameOf(
  { crypto, clock }: Env,
  { template, hash, roleName, variables }: Naming,
  displayName: string,
): string {
  const entropy = derivedEntropy(crypto, hash, roleName);
  const markCharacters = [...charactersOf(hash)];
  const uuids = [uuidText(hash.subarray(16))];
  let drawn = 0;
  try {
    return render(template, {
      variables: { DisplayName: plainDisplayName(displayName), RoleName: roleName, ...variables },
      now: clock.now(),
      crypto,
      random(length) {
        drawn += length;
        if (drawn > RANDOM_LENGTH_MAX)
          throw new TemplateError(`it uses more than ${RANDOM_LENGTH_MAX} random characters`);
        const first = markCharacters.splice(0, length).join('');
        return first + base62(entropy, length - first.length);
      },
      uuid: () => uuids.pop() ?? uuid(entropy),
    }).trim();
  } catch (failure) {
    throw failure instanceof TemplateError
      ? badRequest(`invalid username template: ${failure.message}`)
      : failure;
  }
}

/**
 * Scores how well `name` fits a role: 0 unless it carries the mark, otherwise the number of characters around the mark that match
 * the role's template.
 */
export function matchScore(env: Env, naming: Naming, name: string): number {
  // A database may have lowercased the name.
  const fold = (text: string) => (name === name.toLowerCase() ? text.toLowerCase() : text);
  const expected = fold(nameOf(env, naming, ''));
  const [randomPrefix, uuidPrefix] = markPrefixes(naming.hash);
  const beginning = name.toLowerCase().includes(randomPrefix) ? randomPrefix : uuidPrefix;
  const atInName = name.toLowerCase().indexOf(beginning);
  const atInExpected = expected.toLowerCase().indexOf(beginning);
  if (atInName < 0 || atInExpected < 0) return 0;
  const kept = matchingLength(
    expected.toLowerCase(),
    atInExpected,
    charactersOf(naming.hash).toLowerCase(),
    0,
    1,
  );
  const needed = beginning === uuidPrefix ? UUID_MARK_LENGTH : Math.min(kept, name.length - atInName);
  const ahead = matchingLength(name, atInName, expected, atInExpected, 1);
  return ahead < needed ? 0 : ahead + matchingLength(name, atInName - 1, expected, atInExpected - 1, -1);
}

/** Test-renders a template. Throws Refusal 400 if it fails; returns a warning if its names carry no mark. */
export function templateWarnings(
  env: Env,
  template: string,
  variables: Naming['variables'] = {},
): readonly string[] {
  const naming = { template, hash: env.crypto.sha256(utf8('sample')), roleName: 'readonly', variables };
  return matchScore(env, naming, nameOf(env, naming, 'token')) > 0
    ? []
    : [
        `The template keeps fewer than ${MARK_LENGTH_MIN} characters of "random". The engine cannot find such users after a failover that loses their leases.`,
      ];
}

function charactersOf(hash: Bytes): string {
  return base62({ bytes: () => hash }, MARK_LENGTH);
}

function matchingLength(a: string, inA: number, b: string, inB: number, step: 1 | -1): number {
  let count = 0;
  while (a[inA + count * step] !== undefined && a[inA + count * step] === b[inB + count * step]) count += 1;
  return count;
}
