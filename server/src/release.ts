/** Identifies this release, for `version`, status responses and the banner. */
import { readFileSync, statSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { undefinedOnError } from '@holdfast/api/values';

/** The version of Vault whose fields this release honors or refuses. Terraform silently omits those of later versions. */
export const VAULT_API_LEVEL = '2.0.1';

export type Release = {
  readonly apiLevel: string;
  readonly version: string;
  /** The commit it was built from; '' when the sources run outside of a clone. */
  readonly commit: string;
  /** RFC 3339: the time of that commit, so that the same commit gives the same program. */
  readonly buildDate: string;
  /** It was built from the unchanged commit that has the tag of its version. */
  readonly tagged: boolean;
  /** Tells builds apart: `0.2.0+1a2b3c4d` is a release, `0.2.0-dev+1a2b3c4d` any other build. */
  readonly build: string;
};

type Build = Omit<Release, 'apiLevel' | 'build'>;

/** `npm run build` replaces this name with the build's details. It is undefined when running from sources. */
declare const HOLDFAST_BUILD: Build | undefined;

/**
 * Returns the version and build details of this program. `HOLDFAST_VAULT_API_LEVEL` and `HOLDFAST_BUILD_DATE` override what the
 * build says.
 */
export function release(environment: Readonly<Record<string, string | undefined>>): Release {
  const build = typeof HOLDFAST_BUILD === 'undefined' ? sources() : HOLDFAST_BUILD;
  return {
    ...build,
    build: nameOf(build),
    apiLevel: environment['HOLDFAST_VAULT_API_LEVEL'] || VAULT_API_LEVEL,
    buildDate: environment['HOLDFAST_BUILD_DATE'] || build.buildDate,
  };
}

function nameOf({ version, commit, tagged }: Build): string {
  const short = commit.replace(/^([\da-f]{8})[\da-f]*/, '$1');
  return `${version}${tagged ? '' : '-dev'}${short === '' ? '' : `+${short}`}`;
}

/** The version of the package, the commit that a clone has checked out, and when the package was written. */
function sources(): Build {
  const manifest = new URL('../package.json', import.meta.url);
  return {
    version: /"version":\s*"([^"]+)"/.exec(readFileSync(manifest, 'utf8'))?.[1] ?? '0.0.0',
    tagged: false,
    commit: checkedOutCommit(fileURLToPath(new URL('../../.git', import.meta.url))),
    buildDate: statSync(manifest)
      .mtime.toISOString()
      .replace(/\.\d+Z$/, 'Z'),
  };
}

/**
 * The commit that a clone has checked out, read from git's own files, so git need not be installed. `gitPath` is the folder
 * `.git`, or the file that points to it in a linked work tree. '' if there is none.
 */
export function checkedOutCommit(gitPath: string): string {
  const pointer = /^gitdir: (.+)$/m.exec(textOf(gitPath))?.[1];
  const folder = pointer === undefined ? gitPath : resolve(gitPath, '..', pointer);
  const head = textOf(join(folder, 'HEAD')).trim();
  const branch = /^ref: (.+)$/.exec(head)?.[1];
  if (branch === undefined) return head;
  const shared = resolve(folder, textOf(join(folder, 'commondir')).trim());
  const packed = textOf(join(shared, 'packed-refs')).split('\n');
  return (
    textOf(join(shared, branch)).trim() ||
    (packed.find((line) => line.endsWith(` ${branch}`))?.split(' ')[0] ?? '')
  );
}

function textOf(file: string): string {
  return undefinedOnError(() => readFileSync(file, 'utf8')) ?? '';
}
