/** Where a build comes from: version, commit, and the commit's time, so that the same commit gives the same bytes. */
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from '../tools/layers.ts';

export type Origin = {
  readonly version: string;
  readonly commit: string;
  readonly buildDate: string;
  readonly tagged: boolean;
};

/**
 * Returns the origin of this source tree. Without git (an unpacked archive), the commit is marked as unknown and the date is
 * SOURCE_DATE_EPOCH or the current time.
 */
export function origin(): Origin {
  const { version } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8')) as { version: string };
  const head = git('log', '-1', '--format=%H %ct');
  const [commit = '', seconds = ''] = head.split(' ');
  const changed = commit !== '' && git('status', '--porcelain', '--untracked-files=no') !== '';
  const time = process.env['SOURCE_DATE_EPOCH'] || seconds || String(Math.floor(Date.now() / 1000));
  return {
    version,
    tagged: !changed && git('tag', '--points-at', 'HEAD', `v${version}`) !== '',
    commit: commit === '' ? 'unknown' : changed ? `${commit}-changed` : commit,
    buildDate: new Date(Number(time) * 1000).toISOString().replace('.000Z', 'Z'),
  };
}

/** '' when git or the repository is missing. */
function git(...args: readonly string[]): string {
  try {
    return execFileSync('git', args, {
      cwd: ROOT,
      encoding: 'utf8',
      stdio: ['ignore', 'pipe', 'ignore'],
    }).trim();
  } catch {
    return '';
  }
}
