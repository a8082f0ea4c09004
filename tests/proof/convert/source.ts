/** Genuine servers of Vault and OpenBao as sites, and the restore of their snapshots. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { type Cleanup, type Site, type SiteOptions, startSite } from '../../../tools/cluster/builder.ts';
import { activeOf } from '../../../tools/cluster/node.ts';
import { needOpenBao, needVault } from '../../../tools/need.ts';

export const SOURCES = ['vault-2.0.1', 'vault-1.21.4', 'vault-1.19.0', 'openbao'] as const;
export type SourceName = (typeof SOURCES)[number] | 'vault-v1.1.3';

export function programOf(name: SourceName): string {
  return name === 'openbao' ? needOpenBao() : needVault(name.slice('vault-'.length));
}

/** Starts an initialized and active source server; by default on Raft, with two of three shares. */
export async function startSource(t: Cleanup, name: SourceName, options: SiteOptions = {}): Promise<Site> {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-source-data-'));
  const dataFolder = join(folder, 'data');
  mkdirSync(dataFolder);
  const audit = name === 'openbao' ? 'unsafe_allow_api_audit_creation = true' : '';
  try {
    const source = await startSite(t, 'source', {
      ui: false,
      dataFolder,
      ...(options.storage === undefined && { storageConfig: 'performance_multiplier = 1' }),
      launch: {
        program: programOf(name),
        env: { CHECKPOINT_DISABLE: '1', AWS_EC2_METADATA_DISABLED: 'true' },
      },
      ...options,
      extraConfig: `${audit}\n${options.extraConfig ?? ''}`,
    });
    await activeOf([source]);
    return source;
  } finally {
    t.after(async () => rmSync(folder, { recursive: true, force: true }));
  }
}

/** Runs the source's own CLI. */
export async function sourceCli({ node, rootToken }: Site, args: readonly string[]): Promise<void> {
  await promisify(execFile)(node.launch.program ?? '', args, { env: node.clientEnv(rootToken) });
}

/** Saves a snapshot, and returns the path of the file. */
export async function saveSnapshot(source: Site): Promise<string> {
  const file = join(source.node.folder, 'source.snap');
  const args = ['operator', 'raft', 'snapshot', 'save', file];
  if (source.node.launch.program !== undefined) await sourceCli(source, args);
  else assert.equal((await source.cli(args)).status, 0);
  return file;
}

/** Restores the data of a source with a Shamir seal. From then on `target` has its keys and its root token. */
export async function restoreInto(target: Site, source: Site, ...args: readonly string[]): Promise<void> {
  await target.command('operator', 'raft', 'snapshot', 'restore', '-force', '-replace-original', ...args);
  await target.useKeysOf(source).unseal();
  await activeOf([target]);
}
