/** What ends with a test. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

/** The owner that removes things at the end: a test, or a chaos run. */
export type Cleanup = { readonly name?: string; after(end: () => Promise<void>): void };

/** A temporary folder that owns the programs that use it. They end in reverse order, and then it is removed. */
export class Workspace implements Cleanup {
  readonly folder: string;
  readonly #ends = new AsyncDisposableStack();

  constructor(owner: Cleanup, name: string) {
    this.folder = mkdtempSync(join(tmpdir(), `holdfast-${name}-`));
    this.#ends.defer(() => rmSync(this.folder, { recursive: true, force: true }));
    owner.after(() => this.#ends.disposeAsync());
  }

  after(end: () => Promise<void>): void {
    this.#ends.defer(end);
  }

  /** Returns the path of the file. */
  write(name: string, text: string): string {
    writeFileSync(join(this.folder, name), text);
    return join(this.folder, name);
  }
}

export function disposeWith<T extends AsyncDisposable>(owner: Cleanup, resource: T): T {
  owner.after(async () => resource[Symbol.asyncDispose]());
  return resource;
}
