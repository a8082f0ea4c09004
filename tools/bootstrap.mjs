// Entry of every npm script. Runs on any Node from 18 on, so that a fresh clone needs only Node and npm:
// installs the dependencies when they are missing or old, then starts the real script on the pinned Node.
import { spawn, spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, delimiter, dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

const root = dirname(dirname(fileURLToPath(import.meta.url)));
const bin = join(root, 'node_modules', '.bin');
const stamp = join(root, 'node_modules', '.holdfast-installed');

const PROGRESS_MS = 5000;

function lockHash() {
  return createHash('sha256')
    .update(readFileSync(join(root, 'package-lock.json')))
    .digest('hex');
}

/** The pinned Node.js, where its package has it: npm before version 11 makes no link to it in `.bin`. */
function pinnedNode() {
  const modules = join(root, 'node_modules');
  const names = existsSync(modules) ? readdirSync(modules) : [];
  return names
    .filter((name) => name.startsWith('node-'))
    .map((name) => join(modules, name, 'bin', 'node'))
    .find((file) => existsSync(file));
}

/** npm silently leaves out what the tools need of this platform when it runs on a Node.js older than they ask for. */
function leavesToolsOut(version) {
  const [major, minor] = version.split('.').map(Number);
  return major < 20 || (major === 20 && minor < 19);
}

function installed() {
  return pinnedNode() !== undefined && existsSync(stamp) && readFileSync(stamp, 'utf8') === lockHash();
}

function options() {
  const node = pinnedNode();
  const path = [...(node === undefined ? [] : [dirname(node)]), bin, process.env.PATH ?? ''];
  // No test or tool looks for the AWS instance role of this machine.
  const env = {
    ...process.env,
    PATH: path.join(delimiter),
    NODE_NO_WARNINGS: '1',
    AWS_EC2_METADATA_DISABLED: 'true',
  };
  return { cwd: root, stdio: 'inherit', env };
}

function run(command, args) {
  const done = spawnSync(command, args, options());
  if (done.error) throw done.error;
  if (done.status !== 0) process.exit(done.status ?? 1);
}

function readJson(name) {
  return JSON.parse(readFileSync(join(root, name), 'utf8'));
}

/** Runs npm without blocking, so that progress can be printed. Its warnings about other packages are left out. */
async function npm(...args) {
  const quiet = ['--no-audit', '--no-fund', '--no-progress', '--no-update-notifier', '--loglevel=error'];
  const child = spawn('npm', [...args, ...quiet], options());
  const [status] = await once(child, 'exit');
  if (status !== 0) process.exit(status ?? 1);
}

/** What npm is doing, judged by the files it has written. `required` are the folders of all non-optional packages. */
function installStep(required) {
  // "prepare" writes the stamp before it builds.
  if (installed()) return 'building the Web UI and the program';
  const unpacked = required.filter((path) => existsSync(join(root, path, 'package.json'))).length;
  if (unpacked < required.length) return `downloading packages, ${unpacked} of ${required.length}`;
  return 'unpacking Node.js and native modules';
}

async function install() {
  const started = Date.now();
  const seconds = () => Math.round((Date.now() - started) / 1000);
  const required = Object.entries(readJson('package-lock.json').packages)
    .filter(([path, { optional, link }]) => path.includes('node_modules/') && !optional && !link)
    .map(([path]) => path);
  console.error('Installing dependencies into node_modules (first run only).');
  const progress = setInterval(
    () => console.error(`  ${seconds()} s: ${installStep(required)}`),
    PROGRESS_MS,
  );
  if (leavesToolsOut(process.versions.node)) {
    // The pinned Node.js comes first, and runs npm for the rest.
    await npm('ci', '--omit=dev', '--ignore-scripts');
    await npm('install', '--no-save');
  } else await npm('ci');
  clearInterval(progress);
  writeFileSync(stamp, lockHash());
  console.error(`Installed in ${seconds()} s.`);
}

/** The git URL that npm is preparing this clone for. It is set only while npm installs the clone's dependencies. */
const gitUrl = process.env._PACOTE_NO_PREPARE_?.split('\n').at(-1);

/** Whether this is the throwaway clone that npm makes of a git URL, in its cache. */
const isNpmClone = basename(root).startsWith('git-clone') && basename(dirname(dirname(root))) === '_cacache';

/** npm runs "prepare" at the end of an installation: in a clone, and twice before it packs a git URL. */
function prepare() {
  if (!existsSync(join(root, 'node_modules', 'rolldown'))) {
    // An installation without development dependencies needs no build, unless it is about to be packed.
    if (gitUrl === undefined) return;
    // npm 10 and 11 pass --global on to the installation in the clone. That installs no dependencies, and replaces the
    // folder that npm is unpacking into with a link to the clone. By now both have moved an earlier installation
    // aside under the same name, so npm's rollback cannot restore it.
    console.error(`
This npm cannot install Holdfast globally from a git URL: it leaves out the build tools. Run instead:

  npm pack '${gitUrl}'
  npm install -g ./holdfast-${readJson('package.json').version}.tgz

If Holdfast was installed globally before, npm has removed that program. These commands install it again.
`);
    process.exit(1);
  }
  // A second build would take the rewritten manual for a change to the commit.
  if (isNpmClone && installed()) return;
  writeFileSync(stamp, lockHash());
  // Installing from here would run "prepare" again, without end.
  if (!installed()) throw new Error('npm did not install the Node.js that package.json names');
  run(pinnedNode(), ['tools/build.ts']);
  if (isNpmClone) run(pinnedNode(), ['packaging/manual-main.ts']);
}

const [script, ...args] = process.argv.slice(2);

if (script === 'prepare') {
  prepare();
  process.exit(0);
}
if (!installed()) await install();

/** The programs of each script. A key of two words takes the first argument. */
const scripts = {
  demo: [['tools/demo/main.ts', ...args]],
  test: [['tools/test.ts', ...args]],
  proof: [['tools/runner.ts', 'proof', ...args]],
  search: [['tools/runner.ts', 'search', ...args]],
  check: [['tools/check.ts', ...args]],
  build: [['tools/build.ts', ...args]],
  'build manual': [['tools/manual.ts']],
  generate: [['tools/generate/main.ts']],
  'generate picture': [['tools/layers.ts']],
  'generate api-coverage': [['tools/coverage/main.ts']],
  'generate screenshots': [['tools/build.ts'], ['web/e2e/screenshots.ts', ...args.slice(1)]],
  bench: [['bench/main.ts', ...args]],
  release: [['packaging/release-main.ts', ...args]],
  'release-check': [['tools/build.ts'], ['tests/release/main.ts', ...args]],
};
if (script === 'format') {
  run(join(bin, 'biome'), ['check', '--write', '.']);
} else if (script !== undefined && script in scripts) {
  for (const command of scripts[`${script} ${args[0]}`] ?? scripts[script]) run(pinnedNode(), command);
} else {
  console.error(
    `bootstrap: unknown script ${script ?? '(none)'}; known: format, ${Object.keys(scripts).join(', ')}`,
  );
  process.exit(1);
}
