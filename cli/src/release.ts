/** The version line of the CLI. */
import { release } from '@holdfast/server/release';
import type { Environment } from './environment.ts';

/**
 * Returns the version line. Invoked as `vault`, it begins with the name and number that scripts look for (`Vault v2.0.1`), and
 * otherwise with Holdfast's.
 */
export function versionText(env: Environment, program: string): string {
  const { apiLevel, version, commit, buildDate, tagged } = release(env);
  const built = `built ${buildDate}${commit === '' ? '' : ` from ${commit}`}${tagged ? '' : ', development build'}`;
  return program === 'vault'
    ? `Vault v${apiLevel} (Holdfast ${version}), ${built}`
    : `Holdfast v${version} (Vault API level ${apiLevel}), ${built}`;
}
