/**
 * `npm run release [-- --sign-key FILE]`: builds once and makes every form of the program in `release/`, with an SBOM and
 * SHA256SUMS. The same commit gives the same files.
 */
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { messageOf } from '@holdfast/api/values';
import { ROOT } from '../tools/layers.ts';
import { run } from '../tools/run.ts';
import { installEtcd, modulesIn } from './bundled-etcd.ts';
import { type Signer, signerOf, writeChecksums } from './checksums.ts';
import { fillTemplate, makeDebianPackages } from './debian-package.ts';
import { PROGRAM_MODULES, shippedPackages } from './dependencies.ts';
import { origin } from './origin.ts';
import { sbom } from './sbom.ts';
import { layTree, readableByAll } from './tree.ts';
import { webModules } from './web-modules.ts';

const OUT = join(ROOT, 'release');

let signer: Signer | undefined;
try {
  const keyFile = parseArgs({ options: { 'sign-key': { type: 'string' } } }).values['sign-key'];
  if (keyFile !== undefined) signer = signerOf(keyFile);
} catch (error) {
  console.error(`${messageOf(error)}\nUsage: npm run release -- [--sign-key FILE]`);
  process.exit(2);
}

await run('build', 'node', ['tools/build.ts']);
const built = origin();
const { version, buildDate } = built;
rmSync(OUT, { recursive: true, force: true });
mkdirSync(OUT);

const name = `holdfast-${version}`;
const archive = `${name}-${process.platform}-${process.arch}`;
const work = join(ROOT, 'dist', 'work');
layTree(join(work, name));
await run('npm package', 'npm', ['pack', '--silent', '--pack-destination', OUT, join(work, name)]);
console.error('== etcd');
installEtcd(join(work, name));
readableByAll(join(work, name));
await run('folder for /opt', 'tar', [
  '--create',
  '--sort=name',
  `--mtime=${buildDate}`,
  '--owner=0',
  '--group=0',
  '--numeric-owner',
  '--use-compress-program=gzip --no-name -6',
  `--file=${join(OUT, `${archive}.tar.gz`)}`,
  `--directory=${work}`,
  name,
]);
const recipe = readFileSync(join(ROOT, 'packaging', 'container', 'Containerfile'), 'utf8');
// Docker looks for `Dockerfile`; other engines also look for `Containerfile`.
for (const file of ['Containerfile', 'Dockerfile']) {
  writeFileSync(join(OUT, file), fillTemplate(recipe, { version, processor: process.arch }));
}

console.error('== Debian packages');
await makeDebianPackages(OUT, work, built);

console.error('== SBOM');
const bundled: string[] = JSON.parse(readFileSync(PROGRAM_MODULES, 'utf8'));
const packages = shippedPackages([...bundled, ...(await webModules())]);
const goModules = modulesIn(join(work, name, 'libexec', 'etcd'));
writeFileSync(join(OUT, `${archive}.cdx.json`), sbom(built, packages, goModules));
rmSync(work, { recursive: true });

console.error(writeChecksums(OUT, signer));
