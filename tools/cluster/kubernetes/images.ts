/** The images of a test's Kubernetes, as archives that containerd imports. Each lasts until this process ends. */
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fillTemplate } from '../../../packaging/debian-package.ts';
import { buildahIn, buildImageAs } from '../../../packaging/testing/image.ts';
import { ROOT } from '../../layers.ts';
import { must, needUnpacked } from '../../need.ts';
import { install } from '../production/install.ts';

export type ImageFile = { readonly name: string; readonly file: string };

export const BUSYBOX = 'localhost/busybox:tested';

const images = new Map<string, ImageFile>();

/** The image of a checkout, from its recipe and the content of its release archive. */
export function holdfastImage(checkout: string = ROOT): ImageFile {
  const name = `localhost/holdfast:${checkout === ROOT ? 'tested' : 'earlier'}`;
  return archived(name, (folder, store) => {
    const tree = join(install(checkout), '../..');
    const { version } = JSON.parse(readFileSync(join(tree, 'package.json'), 'utf8'));
    const recipe = readFileSync(join(checkout, 'packaging/container/Containerfile'), 'utf8');
    writeFileSync(join(folder, 'Containerfile'), fillTemplate(recipe, { version, processor: process.arch }));
    // ADD goes by the content of an archive, so it need not be compressed.
    const archive = join(folder, `holdfast-${version}-linux-${process.arch}.tar.gz`);
    must('tar', ['-cf', archive, '-C', tree, `--transform=s|^\\.|holdfast-${version}|S`, '.']);
    buildImageAs(name, folder, store);
  });
}

/** A shell, which by default waits. It is also the sandbox of every pod. */
export function busyboxImage(): ImageFile {
  return archived(BUSYBOX, (folder, store) => {
    const program = join(folder, 'bin', 'busybox');
    mkdirSync(join(folder, 'bin'));
    cpSync(join(needUnpacked('busybox-static').root, 'bin', 'busybox'), program);
    for (const applet of must(program, ['--list']).trim().split('\n'))
      if (applet !== 'busybox') symlinkSync('busybox', join(folder, 'bin', applet));
    const buildah = buildahIn(store);
    const container = buildah('from', 'scratch');
    buildah('add', '--quiet', container, folder, '/');
    const waiting = JSON.stringify(['sh', '-c', 'trap exit TERM; sleep 1000000 & wait']);
    buildah('config', '--env=PATH=/bin', `--entrypoint=${waiting}`, container);
    buildah('commit', '--quiet', container, BUSYBOX);
  });
}

function archived(name: string, build: (folder: string, store: string) => void): ImageFile {
  return images.getOrInsertComputed(name, () => {
    const root = mkdtempSync(join(tmpdir(), 'holdfast-image-'));
    process.once('exit', () => rmSync(root, { recursive: true, force: true }));
    const [folder, store, file] = [join(root, 'context'), join(root, 'store'), join(root, 'image.tar')];
    mkdirSync(folder);
    build(folder, store);
    buildahIn(store)('push', '--quiet', name, `docker-archive:${file}:${name}`);
    for (const used of [folder, store]) rmSync(used, { recursive: true });
    return { name, file };
  });
}
