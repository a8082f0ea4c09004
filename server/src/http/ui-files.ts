/** The files of the built web interface, in memory from their first use on. An upgrade may replace them while the server runs. */
import { createHash } from 'node:crypto';
import { closeSync, existsSync, openSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { extname, join, relative, sep } from 'node:path';
import { deserialize, serialize } from 'node:v8';
import { UI_FILE_BYTES_MAX, UI_FILES_MAX } from '@holdfast/core/base/limits';

/** A static file. `coded` has its compressed forms, by content coding (RFC 9110, 8.4.1). */
export type UiFile = {
  readonly type: string;
  readonly bytes: Uint8Array;
  readonly etag: string;
  readonly coded: ReadonlyMap<Coding, Uint8Array>;
};

export type Coding = 'br' | 'gzip';

/** The content codings, in order of preference. */
export const CODINGS: readonly { readonly coding: Coding; readonly ending: string }[] = [
  { coding: 'br', ending: '.br' },
  { coding: 'gzip', ending: '.gz' },
];

/** Files by their path below /ui/, with forward slashes. */
export type UiFiles = ReadonlyMap<string, UiFile>;

/** The folder of the manual, below /ui/ and in a build. */
export const MANUAL = 'manual/';

const TYPE: Readonly<Record<string, string>> = {
  '.css': 'text/css; charset=utf-8',
  '.go': 'text/plain; charset=utf-8',
  '.hcl': 'text/plain; charset=utf-8',
  '.html': 'text/html; charset=utf-8',
  '.ico': 'image/x-icon',
  '.js': 'text/javascript; charset=utf-8',
  '.json': 'application/json',
  '.mjs': 'text/javascript; charset=utf-8',
  '.png': 'image/png',
  '.py': 'text/plain; charset=utf-8',
  '.svg': 'image/svg+xml',
  '.txt': 'text/plain; charset=utf-8',
  '.webmanifest': 'application/manifest+json',
  '.woff2': 'font/woff2',
  '.yml': 'text/plain; charset=utf-8',
};

/**
 * One file that holds all files with their ETags. Reading and hashing some 500 files one by one would take a fifth of the startup
 * time.
 */
const PACK = 'files.pack';

/** Writes the pack, as the last step of a build. The next build empties the folder first. */
export function packUiFiles(folder: string): void {
  writeFileSync(join(folder, PACK), serialize(readUiFiles(folder)));
}

/** Keeps the build in `folder` open, and returns a function that reads it at its first call. Undefined if there is no build. */
export function holdUiFiles(folder: string): (() => UiFiles) | undefined {
  if (!existsSync(join(folder, PACK))) {
    const files = readUiFiles(folder);
    return files && (() => files);
  }
  const pack = openSync(join(folder, PACK), 'r');
  const read = (): UiFiles => {
    const files = deserialize(readFileSync(pack));
    closeSync(pack);
    return files;
  };
  let files: UiFiles | undefined;
  return () => {
    files ??= read();
    return files;
  };
}

/** Adds the manual of the build in `folder` to the files of the interface. It has its own pack, so neither loads the other. */
export function withManual(ui: () => UiFiles, folder: string): Pick<UiFiles, 'get'> {
  const manual = holdUiFiles(join(folder, MANUAL));
  return {
    get: (name) => (name.startsWith(MANUAL) ? manual?.().get(name.slice(MANUAL.length)) : ui().get(name)),
  };
}

/** All files below `folder`; undefined when there is no build with an index.html. Throws Error over a limit. */
function readUiFiles(folder: string): UiFiles | undefined {
  if (!existsSync(join(folder, 'index.html'))) return undefined;
  const files = new Map<string, Uint8Array>();
  for (const entry of readdirSync(folder, { recursive: true, withFileTypes: true })) {
    if (!entry.isFile()) continue;
    const path = join(entry.parentPath, entry.name);
    if (files.size >= UI_FILES_MAX) throw new Error(`${folder} contains more than ${UI_FILES_MAX} files`);
    if (statSync(path).size > UI_FILE_BYTES_MAX) throw new Error(`${path} is too large to serve`);
    files.set(relative(folder, path).split(sep).join('/'), readFileSync(path));
  }
  return new Map(
    [...files]
      .filter(([name]) => !isCodedForm(name, files))
      .map(([name, bytes]) => [name, uiFile(name, bytes, codedForms(name, files))]),
  );
}

function isCodedForm(name: string, files: ReadonlyMap<string, Uint8Array>): boolean {
  return CODINGS.some(({ ending }) => name.endsWith(ending) && files.has(name.slice(0, -ending.length)));
}

function codedForms(name: string, files: ReadonlyMap<string, Uint8Array>): UiFile['coded'] {
  const coded = new Map<Coding, Uint8Array>();
  for (const { coding, ending } of CODINGS) {
    const bytes = files.get(name + ending);
    if (bytes !== undefined) coded.set(coding, bytes);
  }
  return coded;
}

/** A file as it is served; its type follows from the end of `name`. */
export function uiFile(name: string, bytes: Uint8Array, coded: UiFile['coded'] = new Map()): UiFile {
  const etag = createHash('sha256').update(bytes).digest('base64url').slice(0, 22);
  return { type: TYPE[extname(name)] ?? 'application/octet-stream', bytes, etag, coded };
}
