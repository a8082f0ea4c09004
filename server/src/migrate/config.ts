/** The configuration of `operator migrate`: two storage stanzas as a server has one. */
import { assert } from '@holdfast/core/base/assert';
import { type Environment, storageOf } from '../config/assemble.ts';
import { BlockReader } from '../config/block-reader.ts';
import { Findings, sourcePosition } from '../config/findings.ts';
import { readTree } from '../config/load.ts';
import { readStorage, type StorageConfig } from '../config/storage-stanza.ts';

export type MigrationConfig = {
  readonly source: StorageConfig;
  readonly destination: StorageConfig;
  readonly warnings: readonly string[];
};

const TOP = { line: 1, column: 1 };

/** Reads the file. Throws ConfigError with every mistake and its position. */
export function loadMigration(file: string, environment: Environment): MigrationConfig {
  const findings = new Findings();
  const root = readTree(file, findings);
  findings.stopOnProblems();
  assert(root !== undefined, 'a file without problems has a tree');
  const reader = new BlockReader(file, root, '', findings, { environment, files: new Set() });
  // Vault needs it to make the destination of type "raft" a cluster.
  reader.string('cluster_addr');
  const source = readStanza(reader, 'storage_source', environment, findings);
  const destination = readStanza(reader, 'storage_destination', environment, findings);
  reader.finish();
  findings.stopOnProblems();
  if (source === undefined || destination === undefined)
    throw new Error('stanzas without findings gave no storage');
  return { source, destination, warnings: findings.warnings };
}

function readStanza(
  reader: BlockReader,
  name: 'storage_source' | 'storage_destination',
  environment: Environment,
  findings: Findings,
): StorageConfig | undefined {
  const [block, second] = reader.blocks(name, 1);
  if (block === undefined)
    findings.problem(sourcePosition(reader.file, TOP), `a "${name}" block must be given`);
  if (second !== undefined) findings.problem(second.place, `only one "${name}" block is permitted`);
  const stanza = block && readStorage(name, block, reader);
  const storage = storageOf(stanza, environment, findings);
  if (storage?.kind === 'memory' && block !== undefined) {
    findings.problem(block.place, `${name} "${storage.type}" keeps no data when no server is running`);
  }
  return storage;
}
