/**
 * The rotated files of an audit log, and the choice of what to delete from them. The oldest entries go first, but only those of
 * the owners that fill the log, so that a flood erases its own entries and not those of others.
 */
import { createReadStream } from 'node:fs';
import { lstat, open, readdir, rename, rm, utimes } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { ownerOfLine, STRANGERS, UNKNOWN } from './line-owner.ts';

/** The suffix of a rotated file: a timestamp from this server, or a number or date from logrotate. */
const ROTATED = /^(?:\.\d{8}T\d{9}Z|\.\d+|-\d{8,10})(?:\.gz)?$/;
/** An owner that holds more than this fraction of the log loses its entries before any other does. */
const FRACTION_MAX = { strangers: 1 / 16, tenant: 1 / 2 } as const;
/** Otherwise each owner keeps an equal part of this fraction. */
const PROTECTED_FRACTION = 1 / 2;
/** Bytes that are read in one step, of a millisecond or two. */
const STEP_BYTES = 512 * 1024;
/** A longer line is read in parts. */
const LINE_BYTES_MAX = 4 * 1024 * 1024;

export type Rotated = {
  readonly path: string;
  readonly size: number;
  readonly mtimeMs: number;
  readonly mode: number;
  readonly ino: number;
};

/** A line with its line break, one character for each byte, or a part of a long one. */
type Line = { readonly owner: string; readonly text: string };

/** Bytes by owner. */
type Holdings = ReadonlyMap<string, number>;

export class RotatedFiles {
  readonly #path: string;
  /** By `versionOf` a file, so that each is read once, whatever name logrotate gives it. */
  #counted = new Map<string, Holdings>();

  constructor(path: string) {
    this.#path = path;
  }

  /** Lists the files, oldest first. */
  async list(): Promise<readonly Rotated[]> {
    const [folder, own] = [dirname(this.#path), basename(this.#path)];
    const files: Rotated[] = [];
    for (const name of (await readdir(folder)).sort()) {
      if (!name.startsWith(own) || !ROTATED.test(name.slice(own.length))) continue;
      const path = join(folder, name);
      const facts = await lstat(path).catch(() => undefined);
      if (facts?.isFile())
        files.push({ path, size: facts.size, mtimeMs: facts.mtimeMs, mode: facts.mode, ino: facts.ino });
    }
    return files.sort((a, b) => a.mtimeMs - b.mtimeMs);
  }

  /**
   * Deletes the largest owners' entries from the oldest file that has any, and returns the bytes that each has lost. What remains
   * joins the previous file if the two fit into `fileMax`, so that small files do not accumulate.
   */
  async trim(files: readonly Rotated[], fileMax: number): Promise<Holdings> {
    const holdings = await this.#count(files);
    const losers = losersOf(sumOf(holdings));
    const at = holdings.findIndex((held) => held.keys().some((owner) => losers.has(owner)));
    const [file, held] = [files[at], holdings[at]];
    if (file === undefined || held === undefined) return new Map();
    const lost = new Map(held.entries().filter(([owner]) => losers.has(owner)));
    const kept = new Map(held.entries().filter(([owner]) => !losers.has(owner)));
    if (kept.size === 0) {
      if (await isUnchanged(file)) await rm(file.path, { force: true });
      return lost;
    }
    const before = files[at - 1];
    const keptBytes = kept.values().reduce((sum, bytes) => sum + bytes);
    const joins = before !== undefined && isReadable(before) && before.size + keptBytes <= fileMax;
    await this.#rewrite(file, losers, joins ? before : undefined);
    const merged = joins ? sumOf([holdings[at - 1] ?? new Map(), kept]) : kept;
    this.#counted.set(versionOf(await lstat(file.path)), merged);
    return lost;
  }

  /** Replaces `file` with the lines of `before` and its own, except those of `losers`. A crash may repeat lines, and loses none. */
  async #rewrite(file: Rotated, losers: ReadonlySet<string>, before: Rotated | undefined): Promise<void> {
    const temporary = join(dirname(this.#path), `.${basename(this.#path)}.trimmed`);
    await rm(temporary, { force: true });
    const target = await open(temporary, 'wx', 0o600);
    try {
      await target.chmod(file.mode & 0o777);
      if (before !== undefined)
        for await (const lines of linesOf(before)) await target.writeFile(textOf(lines), 'latin1');
      for await (const lines of linesOf(file)) {
        const kept = lines.filter(({ owner }) => !losers.has(owner));
        if (kept.length > 0) await target.writeFile(textOf(kept), 'latin1');
      }
      await target.datasync();
      await utimes(temporary, file.mtimeMs / 1000, file.mtimeMs / 1000);
      for (const one of [file, before ?? file, { path: temporary, ino: (await target.stat()).ino }])
        if (!(await isUnchanged(one))) throw new Error(`${one.path} was replaced meanwhile`);
      await rename(temporary, file.path);
      if (before !== undefined) await rm(before.path, { force: true });
    } finally {
      await target.close();
      await rm(temporary, { force: true });
    }
  }

  async #count(files: readonly Rotated[]): Promise<readonly Holdings[]> {
    const counted = new Map<string, Holdings>();
    const holdings: Holdings[] = [];
    for (const file of files) {
      const held = this.#counted.get(versionOf(file)) ?? (await holdingsOf(file));
      counted.set(versionOf(file), held);
      holdings.push(held);
    }
    this.#counted = counted;
    return holdings;
  }
}

/** The owners whose oldest entries go next. It is never empty, unless `held` is. */
function losersOf(held: Holdings): ReadonlySet<string> {
  const total = held.values().reduce((sum, bytes) => sum + bytes, 0);
  if ((held.get(STRANGERS) ?? 0) > total * FRACTION_MAX.strangers) return new Set([STRANGERS]);
  const above = (bytes: number) => new Set(held.keys().filter((owner) => (held.get(owner) ?? 0) >= bytes));
  const largest = above(total * FRACTION_MAX.tenant);
  return largest.size > 0 ? largest : above((total * PROTECTED_FRACTION) / held.size);
}

async function holdingsOf(file: Rotated): Promise<Holdings> {
  const whole = new Map([[UNKNOWN, file.size]]);
  if (!isReadable(file) || file.size === 0) return whole;
  const held = new Map<string, number>();
  try {
    for await (const lines of linesOf(file)) {
      for (const { owner, text } of lines) {
        const bytes = held.get(owner);
        // A copy, because a slice would keep the text that it was cut from in memory.
        held.set(bytes === undefined ? structuredClone(owner) : owner, (bytes ?? 0) + text.length);
      }
    }
  } catch {
    // A file that cannot be read can still be deleted.
    return whole;
  }
  return held;
}

async function* linesOf({ path }: Rotated): AsyncGenerator<readonly Line[]> {
  let rest = '';
  /** The owner of the long line that is being read. */
  let owner: string | undefined;
  const lineOf = (text: string): Line => ({ owner: owner ?? ownerOfLine(text.trimEnd()), text });
  for await (const chunk of createReadStream(path, { encoding: 'latin1', highWaterMark: STEP_BYTES })) {
    const lines: Line[] = [];
    let from = 0;
    for (let end = chunk.indexOf('\n'); end >= 0; end = chunk.indexOf('\n', from)) {
      lines.push(lineOf(rest + chunk.slice(from, end + 1)));
      rest = '';
      owner = undefined;
      from = end + 1;
    }
    rest += chunk.slice(from);
    if (rest.length > LINE_BYTES_MAX) {
      const part = lineOf(rest);
      lines.push(part);
      owner = part.owner;
      rest = '';
    }
    yield lines;
  }
  if (rest !== '' || owner !== undefined) yield [lineOf(`${rest}\n`)];
}

function textOf(lines: readonly Line[]): string {
  return lines.map(({ text }) => text).join('');
}

function sumOf(all: readonly Holdings[]): Holdings {
  const sum = new Map<string, number>();
  for (const held of all) for (const [owner, bytes] of held) sum.set(owner, (sum.get(owner) ?? 0) + bytes);
  return sum;
}

function isReadable({ path }: Rotated): boolean {
  return !path.endsWith('.gz');
}

function versionOf({ ino, size, mtimeMs }: Pick<Rotated, 'ino' | 'size' | 'mtimeMs'>): string {
  return `${ino} ${size} ${mtimeMs}`;
}

async function isUnchanged(file: Pick<Rotated, 'path' | 'ino'>): Promise<boolean> {
  return (await lstat(file.path).catch(() => undefined))?.ino === file.ino;
}
