/** Damages files of a data folder as a bad disk does. */
import {
  closeSync,
  openSync,
  readdirSync,
  readFileSync,
  readSync,
  rmSync,
  statSync,
  truncateSync,
  writeSync,
} from 'node:fs';
import { basename, join, relative } from 'node:path';
import type { Random } from './random.ts';

export type Damage = 'flip' | 'truncate' | 'delete' | 'zero';
/** The files of a generation, and those of LevelDB: its log, its tables, its list of tables. */
export type FileKind = 'wal' | 'state' | 'index' | 'pages' | 'log' | 'ldb' | 'manifest' | 'current';

const PATTERNS: Readonly<Record<FileKind, RegExp>> = {
  wal: /^wal-\d+$/,
  state: /^state$/,
  index: /^index$/,
  pages: /^pages-/,
  log: /^\d+\.log$/,
  ldb: /^\d+\.ldb$/,
  manifest: /^MANIFEST-\d+$/,
  current: /^CURRENT$/,
};

/** Returns the non-empty files of one kind. */
function filesOf(folder: string, kind: FileKind): readonly string[] {
  return readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .filter((path) => PATTERNS[kind].test(basename(path)))
    .map((path) => join(folder, path))
    .filter((path) => statSync(path).size > 0)
    .sort();
}

/** Damages a file. Returns a description, or undefined if there is no such file. */
export function damage(folder: string, kind: FileKind, how: Damage, random: Random): string | undefined {
  const files = filesOf(folder, kind);
  if (files.length === 0) return undefined;
  const path = random.pick(files);
  // A WAL segment ends with preallocated zeros.
  const size = readFileSync(path).findLastIndex((byte) => byte !== 0) + 1;
  const at = random.between(0, Math.max(0, size - 1));
  if (how === 'delete') rmSync(path);
  else if (how === 'truncate') truncateSync(path, at);
  else {
    const file = openSync(path, 'r+');
    const length = how === 'flip' ? 1 : Math.min(512, size - at);
    const bytes = Buffer.alloc(length);
    readSync(file, bytes, 0, length, at);
    if (how === 'flip') bytes[0] = (bytes[0] ?? 0) ^ (1 << random.between(0, 7));
    else bytes.fill(0);
    writeSync(file, bytes, 0, length, at);
    closeSync(file);
  }
  return `${how} ${relative(folder, path)} at ${at} of ${size}`;
}
