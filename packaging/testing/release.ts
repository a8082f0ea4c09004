/** Builds the release of HEAD in a clone, because a build replaces the program that other tests run. */
import { ROOT } from '../../tools/layers.ts';
import { runProgram } from './programs.ts';

export function releaseIn(
  clone: string,
  umask = '022',
  variables: object = {},
  ...args: readonly string[]
): void {
  const script = `umask ${umask}
    git clone --quiet "$1" "$2"
    cp -a "$1/node_modules" "$2"
    cd "$2"
    shift 2
    "$0" packaging/release-main.ts "$@"`;
  runProgram('sh', ['-ec', script, process.execPath, ROOT, clone, ...args], {
    env: { ...process.env, ...variables },
  });
}
