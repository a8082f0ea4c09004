/** Another build of this product: a commit of this repository, unpacked beside it, on the same installed packages. */
import { existsSync, mkdirSync, readdirSync, symlinkSync } from 'node:fs';
import { basename, dirname, isAbsolute, join } from 'node:path';
import { ROOT } from '../../tools/layers.ts';
import { must, needPrograms } from '../../tools/need.ts';
import type { World } from './world.ts';

/** The scope of the workspaces below node_modules. They must resolve to the other build. */
const OWN_SCOPE = '@holdfast';

export type Build = { readonly name: string; readonly root: string; readonly program: string };

/** `revision` may also be the path of a built checkout. Throws Needs when it is not in this repository, as in a shallow clone. */
export function buildOf(world: Pick<World, 'folder'>, revision: string): Build {
  if (isAbsolute(revision)) return buildIn(revision, basename(revision));
  needPrograms('git', 'tar', 'sh');
  const commit = must('git', ['-C', ROOT, 'rev-parse', '--verify', `${revision}^{commit}`]).trim();
  const folder = world.folder('build');
  must('sh', ['-c', 'git -C "$1" archive "$2" | tar -x -C "$3"', 'sh', ROOT, commit, folder]);
  const packages = join(folder, 'node_modules');
  mkdirSync(join(packages, OWN_SCOPE), { recursive: true });
  for (const name of readdirSync(join(ROOT, 'node_modules'))) {
    if (name !== OWN_SCOPE) symlinkSync(join(ROOT, 'node_modules', name), join(packages, name));
  }
  for (const name of readdirSync(join(ROOT, 'node_modules', OWN_SCOPE))) {
    symlinkSync(join(folder, name), join(packages, OWN_SCOPE, name));
  }
  // The first release looks for its Node.js here.
  const node = join(packages, 'node', 'bin', 'node');
  if (!existsSync(node)) {
    mkdirSync(dirname(node), { recursive: true });
    symlinkSync(process.execPath, node);
  }
  return buildIn(folder, commit.slice(0, 12));
}

function buildIn(root: string, name: string): Build {
  return { name, root, program: join(root, 'bin', 'holdfast') };
}
