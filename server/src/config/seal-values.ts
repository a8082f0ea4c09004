/** The values of one seal, from its stanza and the environment. No message repeats the value of a secret. */

import { createHash } from 'node:crypto';
import { parseBool } from '@holdfast/api/values';
import type { Environment } from './assemble.ts';
import type { Positioned } from './findings.ts';
import { NOT_TEXT, type Resolved, readSecretFile, resolveReference, secretText } from './references.ts';

export type SealSetting = {
  /** Its environment variables. The first that is set wins. */
  readonly variables: readonly string[];
  /** As in Vault, the stanza overrides the variables: always, or when it has any setting of this group. */
  readonly stanzaWins?: true | 'tls';
};

export type SealSources = {
  readonly name: string;
  readonly stanza: ReadonlyMap<string, Positioned<string>>;
  readonly environment: Environment;
  /** Another seal has the same type. A variable without the seal's name then only fills in what the stanza leaves out. */
  readonly sharesVariables: boolean;
};

/**
 * Reads the settings of one seal, and collects their mistakes in `problems`. A variable with the suffix `_<seal name>` takes
 * precedence over everything else.
 */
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

  /** A digest of the content of every file that has been read. */
  filesDigest(): string {
    return this.#files.copy().digest('hex');
  }

  /** Reads a value, with `env://`, `file://` and `string://` resolved. Undefined if it is not set. */
  bytes(name: Name): Buffer | undefined {
    const written = this.#written(name)?.text;
    if (written === undefined) return undefined;
    const resolved = resolveReference(written, this.environment);
    return resolved === undefined ? Buffer.from(written) : this.#take(name, resolved);
  }

  text(name: Name): string | undefined {
    const bytes = this.bytes(name);
    return bytes && ((secretText(bytes) ?? this.problem(name, `is ${NOT_TEXT}`)) || undefined);
  }

  /** Reads a required value. Returns '' after a problem. */
  required(name: Name): string {
    return this.text(name) ?? this.missing(name) ?? '';
  }

  bool(name: Name): boolean {
    const text = this.text(name) ?? 'false';
    return parseBool(text) ?? this.problem(name, `must be true or false, not "${text}"`) ?? false;
  }

  /** Reads a URL, without a trailing slash. A bare `host:port` means https. */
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

  /** Reads the file at `path` for the setting `name`. Records a problem and returns undefined if it cannot be read. */
  file(name: Name, path: string): Buffer | undefined {
    return this.#take(name, readSecretFile(path));
  }

  /** Records that a required setting is not set. */
  missing(name: Name): undefined {
    const [variable] = this.#settings[name].variables;
    return this.problem(name, `is required${variable === undefined ? '' : ` (or set ${variable})`}`);
  }

  /** Records a problem. Only the first one of each setting is kept. */
  problem(name: Name, what: string, lacksFile = false): undefined {
    if (this.problems.some(({ setting }) => setting === name)) return undefined;
    const variable = this.#written(name)?.variable;
    const from = variable === undefined ? '' : ` (from ${variable})`;
    this.problems.push({ setting: name, text: `"${name}"${from} ${what}`, lacksFile });
    return undefined;
  }

  #take(name: Name, resolved: Resolved): Buffer | undefined {
    if (resolved.kind === 'problem') return this.problem(name, resolved.problem, resolved.lacksFile);
    const { bytes, file } = resolved;
    if (file !== undefined) this.#files.update(`${bytes.length}:`).update(bytes);
    return bytes;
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
