/**
 * `npm run release`: builds once and makes every form of the program in `release/`, with SHA256SUMS. The same commit gives
 * the same files.
 */
import { createHash } from 'node:crypto';
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from '../tools/layers.ts';
import { run } from '../tools/run.ts';
import { layEtcd } from './bundled-etcd.ts';
import { filled, makeDebianPackages } from './debian-package.ts';
import { origin } from './origin.ts';
import { layTree, readableByAll } from './tree.ts';

const OUT = join(ROOT, 'release');

await run('build', 'node', ['tools/build.ts']);
const built = origin();
const { version, buildDate } = built;
rmSync(OUT, { recursive: true, force: true });
mkdirSync(OUT);

const name = `holdfast-${version}`;
const work = join(ROOT, 'dist', 'work');
layTree(join(work, name));
await run('npm package', 'npm', ['pack', '--silent', '--pack-destination', OUT, join(work, name)]);
console.error('== etcd');
layEtcd(join(work, name));
readableByAll(join(work, name));
await run('folder for /opt', 'tar', [
  '--create',
  '--sort=name',
  `--mtime=${buildDate}`,
  '--owner=0',
  '--group=0',
  '--numeric-owner',
  '--use-compress-program=gzip --no-name -6',
  `--file=${join(OUT, `${name}-${process.platform}-${process.arch}.tar.gz`)}`,
  `--directory=${work}`,
  name,
]);
const recipe = readFileSync(join(ROOT, 'packaging', 'container', 'Containerfile'), 'utf8');
// Docker looks for the one name, other engines for the other as well.
for (const file of ['Containerfile', 'Dockerfile']) {
  writeFileSync(join(OUT, file), filled(recipe, { version, processor: process.arch }));
}

console.error('== Debian packages');
await makeDebianPackages(OUT, work, built);
rmSync(work, { recursive: true });

const sums = readdirSync(OUT)
  .sort()
  .map(
    (file) =>
      `${createHash('sha256')
        .update(readFileSync(join(OUT, file)))
        .digest('hex')}  ${file}\n`,
  );
writeFileSync(join(OUT, 'SHA256SUMS'), sums.join(''));
console.error(sums.join(''));
