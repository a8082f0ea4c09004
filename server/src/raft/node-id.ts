/** The ID of a Raft node: `node_id`, or else the one in the file `node-id` of its storage directory, as in Vault. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { codeOf, messageOf } from '@holdfast/api/values';
import { Fault } from '@holdfast/core/base/refusal';
import type { RaftConfig } from '../config/storage-stanza.ts';
import { replaceFile } from '../process/durable-file.ts';

const FILE = 'node-id';

export class NodeId {
  readonly #folder: string;
  #value: string | undefined;

  static async read({ path, nodeId }: RaftConfig): Promise<NodeId> {
    return new NodeId(path, nodeId || (await readSaved(join(path, FILE))));
  }

  private constructor(folder: string, value: string | undefined) {
    this.#folder = folder;
    this.#value = value;
  }

  get value(): string | undefined {
    return this.#value;
  }

  /** Stores `id`, unless the node already has one. */
  async save(id: string): Promise<void> {
    if (this.#value !== undefined) return;
    await replaceFile(join(this.#folder, FILE), id);
    this.#value = id;
  }
}

async function readSaved(path: string): Promise<string | undefined> {
  try {
    return (await readFile(path, 'utf8')).trim() || undefined;
  } catch (error) {
    if (codeOf(error) === 'ENOENT') return undefined;
    throw new Fault(`cannot read ${path}: ${messageOf(error)}`, error);
  }
}
