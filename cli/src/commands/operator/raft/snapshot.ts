/** The commands that save and inspect snapshots. */

import { createReadStream } from 'node:fs';
import { type FileHandle, open, rename, unlink } from 'node:fs/promises';
import { messageOf } from '@holdfast/api/values';
import { command, group } from '../../../command.ts';
import { Failure, orFail } from '../../../failure.ts';
import { fileCause } from '../../../input/file-cause.ts';
import { printTree } from '../../../output/print.ts';
import { byteSize, oneFile, type Progress, progressOf } from './snapshot/one-file.ts';
import { replacedFile } from './snapshot/replaced-file.ts';

export const snapshot = group({
  name: 'operator raft snapshot',
  synopsis: 'Restores and saves snapshots of a running server',
  help: `
Usage: {program} operator raft snapshot <subcommand> [options] [args]

  Saves a snapshot of a running server to a file, and restores a server from a
  snapshot. Works with every storage backend.

      $ {program} operator raft snapshot save backup.snap

      $ {program} operator raft snapshot inspect backup.snap

      $ {program} operator raft snapshot restore backup.snap
`,
});

const FAILED = 'Error taking the snapshot';

export const snapshotSave = command({
  name: 'operator raft snapshot save',
  synopsis: 'Saves a snapshot of the current state of the server into a file',
  help: `
Usage: {program} operator raft snapshot save [options] <snapshot_file>

  Saves all data of a running server to a file, without interrupting it. The
  snapshot is encrypted like the storage and requires the current unseal keys.
  An existing file is replaced only once the new one is complete.

      $ {program} operator raft snapshot save backup.snap

  On a DR secondary, pass a DR operation token as VAULT_TOKEN.
`,
  output: ['format'],
  async run(call) {
    const path = oneFile(call.args, 'Output file name is required');
    const client = await call.connect();
    const response = await orFail(FAILED, client.transfer('GET', 'sys/storage/raft/snapshot'));
    const progress = progressOf(call.host, 'Saving', Number(response.headers['content-length'] ?? '0'));
    try {
      await save(path, response, progress);
    } catch (error) {
      response.destroy();
      throw error instanceof Failure ? error : new Failure(2, `${FAILED}: ${messageOf(error)}`);
    } finally {
      progress.end();
    }
  },
});

/** The old file stays until the new one is whole, unless `path` is a pipe, a device or an open descriptor. */
async function save(path: string, source: AsyncIterable<Uint8Array>, progress: Progress): Promise<void> {
  const cannotOpen = (error: unknown): never => {
    throw new Failure(2, `${FAILED}: open ${path}: ${fileCause(error)}`);
  };
  const replaced = await replacedFile(path).catch(cannotOpen);
  const special = replaced === undefined;
  const written = special ? path : `${replaced}.${process.pid}.part`;
  const file = await open(written, special ? 'w' : 'wx', 0o600).catch(cannotOpen);
  try {
    const { inspectSnapshot } = await import('@holdfast/server/snapshot/inspect');
    await inspectSnapshot(teeToFile(source, file, progress));
    if (!special) await file.sync();
    await file.close();
    if (!special) await rename(written, replaced);
  } catch (error) {
    await file.close().catch(() => undefined);
    if (!special) await unlink(written).catch(() => undefined);
    throw error;
  }
}

/** Writes each chunk to `file` and passes it on. */
async function* teeToFile(
  source: AsyncIterable<Uint8Array>,
  file: FileHandle,
  progress: Progress,
): AsyncGenerator<Uint8Array> {
  for await (const bytes of source) {
    await file.writeFile(bytes);
    progress.add(bytes.length);
    yield bytes;
  }
}

type Group = { readonly Name: string; readonly Count: number; readonly Size: number };

/** `operator raft snapshot inspect FILE`: checks a snapshot's integrity and lists its contents. It contacts no server. */
export const snapshotInspect = command({
  name: 'operator raft snapshot inspect',
  synopsis: 'Inspects a snapshot file',
  help: `
Usage: {program} operator raft snapshot inspect [options] <snapshot_file>

  Verifies a snapshot file and summarizes its contents. No server is needed.

  Index is the last WAL entry in the snapshot, and Term is the epoch of that
  entry. They are not the Raft index and term: a DR promotion begins a new
  epoch, but a Raft election does not. The names of the entries are encrypted,
  so only a snapshot of Vault or OpenBao shows them.

      $ {program} operator raft snapshot inspect backup.snap
`,
  flags: {
    details: { kind: 'bool', default: true, usage: 'Show key counts and sizes by prefix.' },
    depth: {
      kind: 'int',
      default: 2,
      usage: 'With -details: number of key segments to group by; 0 shows every key.',
    },
    filter: { kind: 'string', usage: 'With -details: count only keys with this prefix.' },
  },
  output: ['format'],
  async run(call) {
    const { details, depth, filter } = call.flags;
    if (depth < 0) throw new Failure(1, 'Depth must be equal to or greater than 0');
    const [path] = call.args;
    if (path === undefined) throw new Failure(1, 'Missing FILE argument');
    if (call.args.length > 1) {
      throw new Failure(1, `Too many arguments (expected 1, got ${call.args.length})`);
    }
    const groups = new Map<string, Group>();
    const count = (name: string, bytes: number): void => {
      if (!name.startsWith(filter)) return;
      const segments = name.split('/');
      const group = segments.slice(0, depth === 0 ? segments.length : depth).join('/');
      const { Count, Size } = groups.get(group) ?? { Count: 0, Size: 0 };
      groups.set(group, { Name: group, Count: Count + 1, Size: Size + bytes });
    };
    const { inspectSnapshot } = await import('@holdfast/server/snapshot/inspect');
    const meta = await inspectSnapshot(createReadStream(path), details ? count : undefined).catch(
      (error: unknown) => {
        const isFileError = error instanceof Error && 'syscall' in error;
        if (isFileError)
          throw new Failure(1, `Error opening snapshot file: open ${path}: ${fileCause(error)}`);
        throw new Failure(1, `Error reading snapshot: ${messageOf(error)}`);
      },
    );
    const sorted = [...groups.values()].sort((a, b) => b.Count - a.Count || (a.Name < b.Name ? -1 : 1));
    const total = sorted.reduce((sum, { Size }) => sum + Size, 0);
    const { ID, Size, Index, Term, Version } = meta;
    const shown = { ID, Size, Index, Term, Version };
    if (call.terminal.format !== 'table') {
      return printTree(call.terminal, {
        Meta: shown,
        StatsKV: details ? sorted : null,
        TotalCountKV: sorted.reduce((sum, { Count }) => sum + Count, 0),
        TotalSizeKV: total,
      });
    }
    const head = Object.entries(shown).map(([name, value]) => [` ${name}`, String(value)]);
    call.terminal.output(`${aligned(head)}${details ? `\n\n\n${keyTable(sorted, total)}` : '\n'}`);
    return 0;
  },
});

function keyTable(groups: readonly Group[], total: number): string {
  const rows = groups.map(({ Name, Count, Size }) => [` ${Name}`, String(Count), byteSize(Size)]);
  const sum = [
    [' ----', '', '----'],
    [' Total Size', '', byteSize(total)],
  ];
  return aligned([[' Key Name', 'Count', 'Size'], [' ----', '----', '----'], ...rows, ...sum]);
}

/** Six spaces at least between two columns, as Vault prints this one table. */
function aligned(rows: readonly (readonly string[])[]): string {
  const width = (column: number) => Math.max(...rows.map((row) => (row[column] ?? '').length)) + 6;
  const widths = [width(0), width(1)];
  return rows
    .map((row) =>
      row.map((cell, at) => (at === row.length - 1 ? cell : cell.padEnd(widths[at] ?? 0))).join(''),
    )
    .join('\n');
}
