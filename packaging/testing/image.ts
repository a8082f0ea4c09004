/**
 * Builds the container image from its recipe with buildah, which needs neither a daemon nor a registry. The base image is
 * the bare system of the tests, under the name that the recipe asks for.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { must, needBareDebian, needPrograms } from '../../tools/need.ts';

export type Image = {
  /** A folder with what a container of it sees. */
  readonly root: string;
  readonly user: { readonly uid: number; readonly gid: number };
  readonly variables: Readonly<Record<string, string>>;
  readonly entrypoint: readonly string[];
  readonly defaultArguments: readonly string[];
  /** The words of its health check, which a shell runs. */
  readonly healthCheck: string;
};

/** Runs buildah on the images in the folder `store`, and returns its output. */
export function buildahIn(store: string): (...args: readonly string[]) => string {
  needPrograms('buildah');
  const places = ['--storage-driver=vfs', `--root=${store}/root`, `--runroot=${store}/run`];
  return (...args) => must('buildah', [...places, ...args]).trim();
}

/** `release` is the folder of the recipe, `store` a new folder for images. */
export function buildImageAs(name: string, release: string, store: string): void {
  const buildah = buildahIn(store);
  const recipe = readFileSync(join(release, 'Containerfile'), 'utf8');
  const [, baseName = ''] = /^FROM (\S+)$/m.exec(recipe) ?? [];
  const empty = buildah('from', 'scratch');
  buildah('add', '--quiet', empty, needBareDebian(), '/');
  buildah('commit', '--quiet', '--rm', empty, baseName);
  buildah('build', '--isolation=chroot', '--pull-never', '--format=docker', `--tag=${name}`, release);
}

/** Builds it, and unpacks it in `store`. */
export function buildImage(release: string, store: string): Image {
  const name = 'localhost/holdfast:tested';
  buildImageAs(name, release, store);
  const buildah = buildahIn(store);
  const { config } = (JSON.parse(buildah('inspect', '--type=image', name)) as { Docker: { config: Config } })
    .Docker;
  const [uid = 0, gid = 0] = config.User.split(':').map(Number);
  const [how, healthCheck = ''] = config.Healthcheck.Test;
  if (how !== 'CMD-SHELL') throw new Error(`the health check is ${how}`);
  return {
    root: buildah('mount', buildah('from', '--pull-never', name)),
    user: { uid, gid },
    variables: Object.fromEntries(config.Env.map((pair) => [pair.split('=')[0], pair.replace(/^\w+=/, '')])),
    entrypoint: config.Entrypoint,
    defaultArguments: config.Cmd,
    healthCheck,
  };
}

type Config = {
  readonly User: string;
  readonly Env: readonly string[];
  readonly Entrypoint: readonly string[];
  readonly Cmd: readonly string[];
  readonly Healthcheck: { readonly Test: readonly string[] };
};
