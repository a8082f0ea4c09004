/**
 * The random letters of a user's name are a keyed hash of its serial number. So a cluster that has the seed recognises the
 * users that another cluster made, without a record of them, and takes no user of anybody else for its own.
 *
 * The derivation is a stored format: a newer version has to recognise the users of an older one.
 */
import { type Bytes, toHex, utf8 } from '../../../base/bytes.ts';
import type { Crypto } from '../../../base/crypto.ts';
import type { Env } from '../../../base/env.ts';
import { base62, uuid, uuidText } from '../../../base/ids.ts';
import { badRequest } from '../../../base/refusal.ts';
import { derivedEntropy } from '../seed.ts';
import { render } from './template.ts';
import { TemplateError } from './template-syntax.ts';

/** The default template for MySQL leaves so many letters of a mark: 47 bits. */
export const MARK_LENGTH_MIN = 8;
/** Random letters behind these depend on the role too, and so tell roles with similar names apart. */
const MARK_LENGTH = 12;
const UUID_MARK_LENGTH = 16;
const RANDOM_LETTERS_MAX = 256;

export type Naming = {
  readonly template: string;
  /** Of the serial number. */
  readonly hash: Bytes;
  readonly roleName: string;
  /** Beside DisplayName and RoleName. */
  readonly variables?: Readonly<Record<string, string>>;
};

export function serialHasher(
  crypto: Crypto,
  seed: Bytes,
  connection: string,
  epoch: string,
): (serial: number) => Bytes {
  const key = crypto.macKey(seed);
  return (serial) => key.mac(utf8(`user/${connection}/${epoch}/${serial}`));
}

/** In lower case, how a mark begins: as `random` writes it, and as `uuid` does. */
export function markBeginnings(hash: Bytes): readonly [string, string] {
  return [
    lettersOf(hash).slice(0, MARK_LENGTH_MIN).toLowerCase(),
    toHex(hash.subarray(16, 16 + MARK_LENGTH_MIN / 2)),
  ];
}

/** Callers choose their display names, and statements may put a name where no escape is sure. */
export function plainDisplayName(displayName: string): string {
  return displayName.slice(0, 256).replace(/[^\w.@+-]/g, '-');
}

/** Refusal 400 for a template that fails. */
export function nameOf(
  { crypto, clock }: Env,
  { template, hash, roleName, variables }: Naming,
  displayName: string,
): string {
  const entropy = derivedEntropy(crypto, hash, roleName);
  const letters = [...lettersOf(hash)];
  const uuids = [uuidText(hash.subarray(16))];
  let drawn = 0;
  try {
    return render(template, {
      variables: { DisplayName: plainDisplayName(displayName), RoleName: roleName, ...variables },
      now: clock.now(),
      crypto,
      random(length) {
        drawn += length;
        if (drawn > RANDOM_LETTERS_MAX)
          throw new TemplateError(`it uses more than ${RANDOM_LETTERS_MAX} random characters`);
        const first = letters.splice(0, length).join('');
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

/** 0 unless `name` carries the mark. Otherwise the characters around the mark that are as this role would have them. */
export function likeness(env: Env, naming: Naming, name: string): number {
  // A database may have folded the name.
  const fold = (text: string) => (name === name.toLowerCase() ? text.toLowerCase() : text);
  const expected = fold(nameOf(env, naming, ''));
  const [ofRandom, ofUuid] = markBeginnings(naming.hash);
  const beginning = name.toLowerCase().includes(ofRandom) ? ofRandom : ofUuid;
  const here = name.toLowerCase().indexOf(beginning);
  const there = expected.toLowerCase().indexOf(beginning);
  if (here < 0 || there < 0) return 0;
  const kept = agreeing(expected.toLowerCase(), there, lettersOf(naming.hash).toLowerCase(), 0, 1);
  const needed = beginning === ofUuid ? UUID_MARK_LENGTH : Math.min(kept, name.length - here);
  const ahead = agreeing(name, here, expected, there, 1);
  return ahead < needed ? 0 : ahead + agreeing(name, here - 1, expected, there - 1, -1);
}

/** Tries a template. Refusal 400 when it fails; a warning when its names carry no mark. */
export function templateWarnings(
  env: Env,
  template: string,
  variables: Naming['variables'] = {},
): readonly string[] {
  const naming = { template, hash: env.crypto.sha256(utf8('sample')), roleName: 'readonly', variables };
  return likeness(env, naming, nameOf(env, naming, 'token')) > 0
    ? []
    : [
        `The template keeps fewer than ${MARK_LENGTH_MIN} characters of "random". The engine cannot find such users after a failover that loses their leases.`,
      ];
}

function lettersOf(hash: Bytes): string {
  return base62({ bytes: () => hash }, MARK_LENGTH);
}

function agreeing(a: string, inA: number, b: string, inB: number, step: 1 | -1): number {
  let count = 0;
  while (a[inA + count * step] !== undefined && a[inA + count * step] === b[inB + count * step]) count += 1;
  return count;
}
