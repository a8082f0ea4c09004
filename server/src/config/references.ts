/**
 * Resolves `env://VARIABLE`, `file://PATH` and `string://TEXT`, which may be written instead of a secret. No message repeats a
 * secret.
 */
import { readFileSync, statSync } from 'node:fs';
import { pemText } from '@holdfast/api/pem';
import { messageOf, undefinedOnError } from '@holdfast/api/values';
import type { Environment } from './assemble.ts';

/** `problem` continues a sentence that begins with the name of the setting. */
export type Resolved =
  | { readonly kind: 'value'; readonly bytes: Buffer; readonly file?: string }
  | { readonly kind: 'problem'; readonly problem: string; readonly lacksFile?: true };

/** The context of one load of a configuration. `files` collects the paths that its references name. */
export type References = { readonly environment: Environment; readonly files: Set<string> };

const PATH_CHARACTERS_MAX = 512;
/**
 * The longest path that an error shows. A longer one that names no file may be a key in base64, and the status shows problems
 * without a token.
 */
const SHOWN_PATH_CHARACTERS_MAX = 128;
const FILE_BYTES_MAX = 1024 * 1024;

/** Resolves a reference. Returns undefined if the text is not one. */
export function resolveReference(written: string, environment: Environment): Resolved | undefined {
  const [, scheme, rest = ''] = /^(env|file|string):\/\/(.*)$/s.exec(written) ?? [];
  if (scheme === undefined) return undefined;
  if (scheme === 'string') return { kind: 'value', bytes: Buffer.from(rest) };
  if (scheme === 'file') return readSecretFile(rest.trim());
  const value = Object.hasOwn(environment, rest.trim()) && environment[rest.trim()];
  return value
    ? { kind: 'value', bytes: Buffer.from(value) }
    : { kind: 'problem', problem: `refers to the variable ${rest}, which is not set` };
}

/** Reads a regular file of at most 1 MiB. A failure is returned as a `problem`. */
export function readSecretFile(file: string): Resolved {
  // Such a value is probably the secret itself and not its path. The system's error message would repeat it.
  if (file.length > PATH_CHARACTERS_MAX || file.includes('\n'))
    return { kind: 'problem', problem: 'is not a file path' };
  try {
    const stats = statSync(file);
    if (!stats.isFile() || stats.size > FILE_BYTES_MAX)
      throw new Error('not a regular file of at most 1 MiB');
    return { kind: 'value', bytes: readFileSync(file), file };
  } catch (error) {
    const reason = messageOf(error);
    const shown = file.length > SHOWN_PATH_CHARACTERS_MAX ? reason.split(':')[0] : reason;
    return { kind: 'problem', problem: `names a file that cannot be read: ${shown}`, lacksFile: true };
  }
}

export const NOT_TEXT = 'neither UTF-8 nor UTF-16 with a byte-order mark';

/** Decodes a secret. Undefined if it is not text, and so would be used with other characters. A PEM key may have any comments. */
export function secretText(bytes: Buffer): string | undefined {
  const text = undefinedOnError(() => pemText(bytes).trim());
  return text?.includes('-----BEGIN ') || !/[\0\uFFFD]/.test(text ?? '') ? text : undefined;
}
