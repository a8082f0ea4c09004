/**
 * Resolves and checks the `file_path` of an audit device.
 *
 * The path comes from a request, so it is not trusted. It must not be inside the server's own folders (CVE-2025-6000 turned a log
 * file into a program), and must not be another user's symbolic link, whose owner could choose what the server writes to.
 */
import { lstat, readlink, realpath } from 'node:fs/promises';
import { basename, dirname, join, resolve, sep } from 'node:path';
import { badRequest, Fault } from '@holdfast/core/base/refusal';
import { makeFolder } from '../process/make-folder.ts';

const FOLDER_MODE = 0o700;
/** The most symbolic links to follow, as in Linux. */
const LINKS_MAX = 40;

export type PathRules = {
  /** Files and folders that an audit file must not be, or be inside. */
  readonly forbidden: readonly string[];
  /** Users whose links are followed; by default this process's own and root. */
  readonly linkOwners?: readonly number[];
};

export type AuditTarget =
  | { readonly kind: 'stdout' | 'stderr' }
  /** All symbolic links in `path` are resolved. */
  | { readonly kind: 'file'; readonly path: string };

const STREAM = /^(?:\/dev\/std(?<name>out|err)|(?:\/dev\/fd|\/proc\/(?<process>\w+)\/fd)\/(?<number>[12]))$/;

/** The standard stream of this process that `path` names. Opening it as a file would fail for a socket or another user's pipe. */
function streamAt(path: string): 'stdout' | 'stderr' | undefined {
  const found = STREAM.exec(path)?.groups;
  const { name, process: owner = 'self', number } = found ?? {};
  if (found === undefined || !['self', 'thread-self', String(process.pid)].includes(owner)) return undefined;
  return name === 'out' || number === '1' ? 'stdout' : 'stderr';
}

/** Resolves `path` and creates its folders. Throws Refusal 400 for a path that is not allowed. */
export async function resolveTarget(path: string, rules: PathRules): Promise<AuditTarget> {
  let next = resolve(path);
  for (let links = 0; links <= LINKS_MAX; links++) {
    const stream = streamAt(next);
    if (stream !== undefined) return { kind: stream };
    const place = await allowedPath(next, rules.forbidden);
    const stats = await lstat(place).catch(() => undefined);
    if (stats?.isSymbolicLink() !== true) return { kind: 'file', path: place };
    const owners = rules.linkOwners ?? [0, process.getuid?.() ?? 0];
    if (!owners.includes(stats.uid)) {
      throw badRequest('audit file is a symbolic link of another user; specify its target');
    }
    next = resolve(dirname(place), await readlink(place));
  }
  throw badRequest('audit file is a symbolic link loop');
}

/**
 * Returns the path with its folder resolved, or refuses it. Links among the folders are the operator's, so only their destination
 * is checked.
 */
async function allowedPath(path: string, forbidden: readonly string[]): Promise<string> {
  const folder = dirname(path);
  await refuseForbidden(path, forbidden);
  await refuseForbidden(await resolveExistingPart(folder), forbidden);
  await makeFolder(folder, FOLDER_MODE).catch((cause: NodeJS.ErrnoException) => {
    throw new Fault(`unable to create the directory of the audit file: ${cause.code ?? 'unknown'}`, cause);
  });
  const place = join(await realpath(folder), basename(path));
  await refuseForbidden(place, forbidden);
  return place;
}

/** Resolves the symbolic links in the part of `folder` that exists. */
export async function resolveExistingPart(folder: string): Promise<string> {
  const parent = dirname(folder);
  if (parent === folder) return folder;
  return realpath(folder).catch(async () => join(await resolveExistingPart(parent), basename(folder)));
}

async function refuseForbidden(path: string, forbidden: readonly string[]): Promise<void> {
  if (await isInsideAny(path, forbidden))
    throw badRequest("audit file must not be in one of the server's own directories");
}

/** Whether `path` is one of `roots` or is below one, either as written or with its links resolved. */
export async function isInsideAny(path: string, roots: readonly string[]): Promise<boolean> {
  for (const place of roots) {
    const absolute = resolve(place);
    const real = await realpath(absolute).catch(() => absolute);
    for (const own of [absolute, real]) {
      if (path === own || path.startsWith(own.endsWith(sep) ? own : own + sep)) return true;
    }
  }
  return false;
}
