/** Parses the destination from the arguments of ssh. As in ssh, the first value of each option wins. */
import { userInfo } from 'node:os';
import { Failure } from '../../failure.ts';

export type Destination = { readonly user: string; readonly host: string; readonly port: string | undefined };

/**
 * Matches an ssh option: any flags without a value, then the letter of an option that takes a value, then that value if it is
 * attached.
 */
const OPTION = /^-[46AaCfGgKkMNnqsTtVvXxYy]*([A-Za-z])?(.*)$/s;

/** Returns the user, host and port. Throws Failure 1 when the arguments name no host. */
export function destinationOf(args: readonly string[]): Destination {
  const settings: (readonly [matter: string, value: string | undefined])[] = [];
  const first = (wanted: string) => settings.find(([matter, value]) => matter === wanted && value)?.[1];
  const rest = [...args];
  for (let word = rest.shift(); word !== undefined; word = rest.shift()) {
    const [option, letter, attached] = OPTION.exec(word) ?? [];
    if (letter !== undefined) settings.push(settingOf(letter, attached || (rest.shift() ?? '')));
    if (option !== undefined && word !== '--') continue;
    // The remote command begins here.
    if (first('host') !== undefined) break;
    if (word !== '--') settings.push(...Object.entries(partsOf(word)));
  }
  const host = first('hostname') ?? first('host');
  if (host === undefined) throw new Failure(1, 'No host given: expected user@host');
  return { host, user: first('user') ?? userInfo().username, port: first('port') };
}

function settingOf(letter: string, value: string): readonly [string, string | undefined] {
  if (letter !== 'o') return [{ l: 'user', p: 'port' }[letter] ?? letter, value];
  const [name = '', setting] = value.trim().split(/[\s=]+/);
  return [name.toLowerCase(), setting];
}

function partsOf(word: string): Readonly<Record<string, string | undefined>> {
  const url = /^ssh:\/\/(?:(?<user>.*)@)?\[?(?<host>.+?)\]?(?::(?<port>\d+))?$/;
  return (url.exec(word) ?? /^(?:(?<user>.*)@)?(?<host>.*)$/s.exec(word))?.groups ?? {};
}
