/** The values of one seal, from its stanza and the environment. No message repeats the value of a secret. */
import { createHash } from 'node:crypto';
import { readFileSync, statSync } from 'node:fs';
import { withoutMark } from '@holdfast/api/text';
import { messageOf, parseBool } from '@holdfast/api/values';
import type { Environment } from './assemble.ts';
import type { Placed } from './place.ts';

export type SealSetting = {
  /** The first that is set counts. */
  readonly variables: readonly string[];
  /** As in Vault, the stanza overrides the variables: always, or when it has any setting of this group. */
  readonly stanzaWins?: true | 'tls';
};

export type SealSources = {
  readonly name: string;
  readonly stanza: ReadonlyMap<string, Placed<string>>;
  readonly environment: Environment;
  /** Another seal has the same type. A variable without the seal's name then only fills in what the stanza leaves out. */
  readonly sharesVariables: boolean;
};

const PATH_CHARACTERS_MAX = 512;
/** A longer one that names no file may be a key in base64, and the status shows problems without a token. */
const SHOWN_PATH_CHARACTERS_MAX = 128;
const FILE_BYTES_MAX = 1024 * 1024;

export class SealValues<Name extends string> {
  readonly problems: { readonly setting: Name; readonly text: string; readonly lacksFile: boolean }[] = [];
  readonly #settings: Readonly<Record<Name, SealSetting>>;
  readonly #sources: SealSources;
  readonly #files = createHash('sha256');

  constructor(settings: Readonly<Record<Name, SealSetting>>, sources: SealSources) {
    this.#settings = settings;
    this.#sources = sources;
  }

  get environment(): Environment {
    return this.#sources.environment;
  }

  /** Of the content of every file that has been read. */
  filesDigest(): string {
    return this.#files.copy().digest('hex');
  }

  /** With `env://`, `file://` and `string://` resolved. Undefined when it is not set. */
  bytes(name: Name): Buffer | undefined {
    const written = this.#written(name)?.text;
    if (written === undefined) return undefined;
    const [, scheme, rest = ''] = /^(env|file|string):\/\/(.*)$/s.exec(written) ?? [];
    if (scheme === undefined) return Buffer.from(written);
    if (scheme === 'string') return Buffer.from(rest);
    if (scheme === 'file') return this.file(name, rest.trim());
    const value = this.environment[rest.trim()];
    return value
      ? Buffer.from(value)
      : this.problem(name, `refers to the variable ${rest}, which is not set`);
  }

  text(name: Name): string | undefined {
    return withoutMark(this.bytes(name)?.toString() ?? '').trim() || undefined;
  }

  /** '' after a problem. */
  required(name: Name): string {
    return this.text(name) ?? this.missing(name) ?? '';
  }

  bool(name: Name): boolean {
    const text = this.text(name) ?? 'false';
    return parseBool(text) ?? this.problem(name, `must be true or false, not "${text}"`) ?? false;
  }

  /** Without a final slash. A bare `host:port` means https. */
  url(name: Name): string | undefined {
    const text = this.text(name);
    if (text === undefined) return undefined;
    const url = URL.parse(text.includes('://') ? text : `https://${text}`);
    if (url === null || !/^https?:$/.test(url.protocol) || /[@?#]/.test(text))
      return this.problem(name, 'must be a URL such as "https://host:port"');
    return url.href.replace(/\/+$/, '');
  }

  /** The path of a value that is written as `file://`. */
  referencedFile(name: Name): string | undefined {
    return /^file:\/\/(.*)$/s.exec(this.#written(name)?.text ?? '')?.[1]?.trim();
  }

  file(name: Name, path: string): Buffer | undefined {
    // Probably the content of the file, which the system's error would repeat.
    if (path.length > PATH_CHARACTERS_MAX || path.includes('\n'))
      return this.problem(name, 'is not a file path');
    try {
      const stats = statSync(path);
      if (!stats.isFile() || stats.size > FILE_BYTES_MAX)
        throw new Error('not a regular file of at most 1 MiB');
      const content = readFileSync(path);
      this.#files.update(`${content.length}:`).update(content);
      return content;
    } catch (error) {
      const reason = messageOf(error);
      const shown = path.length > SHOWN_PATH_CHARACTERS_MAX ? reason.split(':')[0] : reason;
      return this.problem(name, `names a file that cannot be read: ${shown}`, true);
    }
  }

  missing(name: Name): undefined {
    const [variable] = this.#settings[name].variables;
    return this.problem(name, `is required${variable === undefined ? '' : ` (or set ${variable})`}`);
  }

  /** Keeps the first problem of each setting. */
  problem(name: Name, what: string, lacksFile = false): undefined {
    if (this.problems.some(({ setting }) => setting === name)) return undefined;
    const variable = this.#written(name)?.variable;
    const from = variable === undefined ? '' : ` (from ${variable})`;
    this.problems.push({ setting: name, text: `"${name}"${from} ${what}`, lacksFile });
    return undefined;
  }

  #written(name: Name): { readonly text: string; readonly variable?: string } | undefined {
    const { variables, stanzaWins } = this.#settings[name];
    const { stanza, sharesVariables } = this.#sources;
    const fromEnvironment = (suffix: string) =>
      variables
        .map((variable) => ({ variable: variable + suffix, text: this.environment[variable + suffix] ?? '' }))
        .find(({ text }) => text !== '');
    const named = fromEnvironment(`_${this.#sources.name}`);
    if (named !== undefined) return named;
    const text = stanza.get(name)?.value;
    const own = text === undefined ? undefined : { text };
    if (stanzaWins === 'tls' && [...stanza.keys()].some((key) => key.startsWith('tls_'))) return own;
    return stanzaWins === true || sharesVariables
      ? (own ?? fromEnvironment(''))
      : (fromEnvironment('') ?? own);
  }
}
