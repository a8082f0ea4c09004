/**
 * A draft collects the files that a run of `deploy generate` intends to write, and reads those that its directory already has.
 * Nothing is written here.
 */
import { hash } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { codeOf, messageOf } from '@holdfast/api/values';
import { ConfigError, Findings } from '../config/findings.ts';
import { LAYOUT } from './layout.ts';

/**
 * A file of the draft. Of the kinds, a `key` is written once, and never replaced or removed. An `adopted` file keeps the content
 * that was found on disk, if any. A `derived` file is computed from the description and the keys.
 */
export type DraftFile = {
  readonly content: Buffer;
  readonly kind: 'key' | 'adopted' | 'derived';
  readonly reason: string;
};

export class Draft {
  readonly folder: string;
  readonly files = new Map<string, DraftFile>();
  readonly findings = new Findings();
  /** What the operator has to know or do. */
  readonly notes: string[] = [];
  /** Hosts without a usable certificate from the external CA. */
  readonly unsigned: string[] = [];
  /** No earlier run has written files that hosts may have. Only then are a CA and seal keys generated. */
  readonly isNew: boolean;

  constructor(folder: string) {
    this.folder = folder;
    this.isNew = ![LAYOUT.lock, LAYOUT.node(''), LAYOUT.nodeSecrets(''), LAYOUT.keyShare(1)].some((path) =>
      this.has(path),
    );
  }

  has(path: string): boolean {
    return existsSync(join(this.folder, path));
  }

  /** Reads an existing file. Returns undefined only if it does not exist: an unreadable key must not count as a missing one. */
  read(path: string): Buffer | undefined {
    try {
      return readFileSync(join(this.folder, path));
    } catch (error) {
      if (codeOf(error) === 'ENOENT') return undefined;
      throw this.refusal(path, `cannot be read: ${messageOf(error)}`);
    }
  }

  /** Adds a file to the draft. `reason` is shown next to the change. */
  want(path: string, content: string | Buffer, kind: DraftFile['kind'] = 'derived', reason = ''): void {
    this.files.set(path, { content: Buffer.from(content), kind, reason });
  }

  /** Records an error about the file `path`, and continues. */
  problem(path: string, text: string): void {
    this.findings.generalProblem(this.refusal(path, text).message);
  }

  /** Creates an error about the file `path`, for the caller to throw. */
  refusal(path: string, text: string): ConfigError {
    return new ConfigError([`${join(this.folder, path)} ${text}`]);
  }
}

export function checksum(content: string | Uint8Array): string {
  return hash('sha256', content);
}
