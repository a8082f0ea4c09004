/** Matches the `-exclude` values of a conversion from Vault or OpenBao: the paths whose loss the operator has accepted. */
import { parseExclusion } from '@holdfast/api/exclusion';
import { toHex, utf8 } from '../../base/bytes.ts';
import type { Crypto } from '../../base/crypto.ts';
import { foldersAbove } from '../../base/folders.ts';

/** At the end of a value, it covers that path and none below it. */
const EXACT = '$';
const ALIAS_BYTES = 8;

export class Exclusions {
  /** The `-exclude` values, keyed by their folder, or by their exact path followed by `$`. */
  readonly #fromRoot = new Map<string, string>();
  readonly #everywhere = new Map<string, string>();

  constructor(values: readonly string[]) {
    for (const value of values) {
      const { folder, isEverywhere } = parseExclusion(value);
      (isEverywhere ? this.#everywhere : this.#fromRoot).set(
        value.trimEnd().endsWith(EXACT) ? folder.slice(0, -1) : folder,
        value,
      );
    }
  }

  /** Returns the value that covers `path`, which is relative to the root and begins with the path `namespace`. */
  find(path: string, namespace = ''): string | undefined {
    return covering(this.#fromRoot, path) ?? covering(this.#everywhere, path.slice(namespace.length));
  }
}

/**
 * Returns the `-exclude` value that covers `path`. For a KV secret it is exact, because the secrets below that path are not part
 * of it.
 */
export function exclusionOf(path: string, mountType: string): string {
  if (mountType === 'kv' && !path.startsWith(rawPath(''))) return path + EXACT;
  return /[\s$]$/.test(path) ? `${path}/` : path;
}

/** Names an entry of the source that has no other API path. */
export function rawPath(key: string): string {
  return `sys/raw/${key}`;
}

/** Returns a placeholder for a part of a storage key that may be confidential, such as the hash of a token. */
export function aliasOf(crypto: Crypto, name: string): string {
  return `entry-${toHex(crypto.sha256(utf8(name)).subarray(0, ALIAS_BYTES))}`;
}

function covering(values: ReadonlyMap<string, string>, path: string): string | undefined {
  if (values.size === 0) return undefined;
  const folder = foldersAbove(`${path}/`).find((above) => values.has(above));
  return values.get(folder ?? path + EXACT);
}
