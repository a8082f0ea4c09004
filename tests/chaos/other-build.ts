/** Another build of this product: a commit of this repository, unpacked beside it, on its own Node.js and packages. */
import { mkdirSync, readdirSync, symlinkSync } from 'node:fs';
import { basename, isAbsolute, join } from 'node:path';
import { ROOT } from '../../tools/layers.ts';
import { must, needPackagesOf, needPrograms, unpackCommit } from '../../tools/need.ts';
import type { World } from './world.ts';

/** The scope of the workspaces below node_modules. They must resolve to the other build. */
const OWN_SCOPE = '@holdfast';

export type Build = { readonly name: string; readonly root: string; readonly program: string };

/** `revision` may also be the path of a built checkout. Throws Needs when it is not in this repository, as in a shallow clone. */
export function buildOf(world: Pick<World, 'folder'>, revision: string): Build {
  if (isAbsolute(revision)) return buildIn(revision, basename(revision));
  needPrograms('git');
  const commit = must('git', ['-C', ROOT, 'rev-parse', '--verify', `${revision}^{commit}`]).trim();
  const folder = world.folder('build');
  unpackCommit(commit, folder);
  const [installed, packages] = [needPackagesOf(commit), join(folder, 'node_modules')];
  mkdirSync(join(packages, OWN_SCOPE), { recursive: true });
  for (const name of readdirSync(installed)) {
    if (name !== OWN_SCOPE) symlinkSync(join(installed, name), join(packages, name));
  }
  for (const name of readdirSync(join(installed, OWN_SCOPE))) {
    symlinkSync(join(folder, name), join(packages, OWN_SCOPE, name));
  }
  return buildIn(folder, commit.slice(0, 12));
}

function buildIn(root: string, name: string): Build {
  return { name, root, program: join(root, 'bin', 'holdfast') };
}
