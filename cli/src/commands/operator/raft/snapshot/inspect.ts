/** `operator raft snapshot inspect FILE`: checks a snapshot's integrity and lists its contents. It contacts no server. */
import { createReadStream } from 'node:fs';
import { messageOf } from '@holdfast/api/values';
import { command } from '../../../../command.ts';
import { Failure } from '../../../../failure.ts';
import { flags } from '../../../../flags/flag.ts';
import { fileCause } from '../../../../input/file-cause.ts';
import { printTree } from '../../../../output/print.ts';
import { byteSize } from './one-file.ts';

type Group = { readonly Name: string; readonly Count: number; readonly Size: number };

export const snapshotInspect = command({
  name: 'operator raft snapshot inspect',
  synopsis: 'Inspects a snapshot file',
  help: `
Usage: {program} operator raft snapshot inspect [options] <snapshot_file>

  Verifies a snapshot file and summarizes its contents. No server is needed.

  Index is the last WAL entry in the snapshot, and Term is the epoch of that
  entry. They are not the Raft index and term: a DR promotion begins a new
  epoch, but a Raft election does not.

      $ {program} operator raft snapshot inspect backup.snap
`,
  flags: flags({
    details: { kind: 'bool', default: true, usage: 'Show key counts and sizes by prefix.' },
    depth: {
      kind: 'int',
      default: 2,
      usage: 'With -details: number of key segments to group by; 0 shows every key.',
    },
    filter: { kind: 'string', usage: 'With -details: count only keys with this prefix.' },
  }),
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
