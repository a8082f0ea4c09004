/**
 * The journal of earlier runs of `operator import`: for each imported item, its fingerprint on the source (the server being
 * imported) and on the target (this cluster). The target stores the journal.
 */
import { createHmac, hash, randomBytes } from 'node:crypto';
import { compactJson } from '../../../output/json.ts';
import { mapOf, type Tree, textOf } from '../../../output/tree.ts';
import type { Server } from './server.ts';

export type Entry = { readonly source: string; readonly target: string; readonly salt: string };

/** The journal entry while a write is in progress, so that the next run recognizes the result as imported. */
export const BEGUN: Entry = { source: 'begun', target: 'begun', salt: '' };

/**
 * Returns a salt for one entry. Items contain secrets; with a salt, equal secrets look different, and precomputed hashes are
 * useless.
 */
export function newSalt(): string {
  return randomBytes(16).toString('base64url');
}

export function fingerprint(salt: string, tree: Tree | undefined): string {
  return createHmac('sha256', salt)
    .update(compactJson(tree ?? null))
    .digest('hex')
    .slice(0, 32);
}

/**
 * The journal of one section (the items of one kind), by item name. The strings of `section` identify it. Call `load` before
 * reading `entries`.
 */
export class Journal {
  readonly entries = new Map<string, Entry>();
  readonly #target: Server;
  readonly #path: string;

  constructor(target: Server, section: readonly string[]) {
    this.#target = target;
    this.#path = `sys/import/journal/${hash('sha256', compactJson(section)).slice(0, 32)}`;
  }

  async load(): Promise<this> {
    let after = '';
    do {
      const page = await this.#target.read(this.#path, { after });
      for (const [name, text] of mapOf(page?.get('entries'))) {
        const [source = '', target = '', salt = ''] = textOf(text).split(' ');
        this.entries.set(name, { source, target, salt });
      }
      after = textOf(page?.get('next'));
    } while (after !== '');
    return this;
  }

  /** Stores entries. An undefined entry is deleted. */
  async record(changes: readonly (readonly [string, Entry | undefined])[]): Promise<void> {
    if (changes.length === 0) return;
    const entries = new Map(
      changes.map(([name, entry]) => [name, entry ? `${entry.source} ${entry.target} ${entry.salt}` : '']),
    );
    await this.#target.write(this.#path, { entries });
  }
}
