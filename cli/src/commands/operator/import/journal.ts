/** What earlier runs brought: for each item a fingerprint of it on either server. This server keeps the journal. */
import { hash } from 'node:crypto';
import { compactJson } from '../../../output/json.ts';
import { mapOf, type Tree, textOf } from '../../../output/tree.ts';
import type { Server } from './server.ts';

export type Entry = { readonly source: string; readonly target: string };

/** Stands in the journal while a write is under way, so that the next run takes its result for an import's own. */
export const BEGUN: Entry = { source: 'begun', target: 'begun' };

export function fingerprint(tree: Tree | undefined): string {
  return hash('sha256', compactJson(tree ?? null)).slice(0, 32);
}

export class Journal {
  readonly entries = new Map<string, Entry>();
  readonly #target: Server;
  readonly #path: string;

  constructor(target: Server, section: readonly string[]) {
    this.#target = target;
    this.#path = `sys/import/journal/${fingerprint(section)}`;
  }

  async load(): Promise<this> {
    let after = '';
    do {
      const page = await this.#target.read(this.#path, { after });
      for (const [name, text] of mapOf(page?.get('entries'))) {
        const [source = '', target = ''] = textOf(text).split(' ');
        this.entries.set(name, { source, target });
      }
      after = textOf(page?.get('next'));
    } while (after !== '');
    return this;
  }

  /** Undefined forgets an item. */
  async record(changes: readonly (readonly [string, Entry | undefined])[]): Promise<void> {
    if (changes.length === 0) return;
    const entries = new Map(
      changes.map(([name, entry]) => [name, entry ? `${entry.source} ${entry.target}` : '']),
    );
    await this.#target.write(this.#path, { entries });
  }
}
