'use strict';
// Entry of the program for Node.js; `bin/holdfast` starts it with the right flags. Runs what `npm run build` made, or the
// sources where they changed since.
const { closeSync, existsSync, openSync, readdirSync, readFileSync, statSync } = require('node:fs');
const { join } = require('node:path');
const { Script } = require('node:vm');

const ROOT = join(__dirname, '..');
const PROGRAM = join(ROOT, 'dist', 'program');

/** Compiled code is good for one release of Node.js on one kind of machine. */
const COMPILED = join(PROGRAM, `${process.version}-${process.platform}-${process.arch}`);

const loaded = new Map();

/** Parts that were opened and are not loaded yet. */
const opened = new Map();

function open(name) {
  const compiled = join(COMPILED, name);
  return { text: openSync(join(PROGRAM, name)), code: existsSync(compiled) ? openSync(compiled) : undefined };
}

function readAndClose(descriptor, encoding) {
  const content = readFileSync(descriptor, encoding);
  closeSync(descriptor);
  return content;
}

/** Flags of `bin/holdfast` under which V8 refuses the compiled code of Node's own modules, each with its default. */
const DEFAULTS = new Map([
  ['--disallow-code-generation-from-strings', '--no-disallow-code-generation-from-strings'],
  ['--initial-old-space-size=64', '--initial-old-space-size=0'],
  ['--heap-growing-percent=50', '--heap-growing-percent=0'],
  ['--no-regexp-peephole-optimization', '--regexp-peephole-optimization'],
]);

const given = process.execArgv.filter((flag) => DEFAULTS.has(flag));
/** Node.js brings these along. */
const required = new Set(['node:fs', 'node:path', 'node:url']);

/**
 * `require` of what the program does not contain. Node's own modules load under V8's defaults, in half the time. `eval` stays
 * forbidden meanwhile, because a context takes that rule when it is made.
 */
function outside(name) {
  if (!name.startsWith('node:') || required.has(name)) return require(name);
  required.add(name);
  const { setFlagsFromString } = require('node:v8');
  setFlagsFromString(given.map((flag) => DEFAULTS.get(flag)).join(' '));
  try {
    return require(name);
  } finally {
    setFlagsFromString(given.join(' '));
  }
}

/**
 * `require` of the built program: gives V8 the code that it compiled when the package was made. It lies beside the
 * text that it was made from, so nobody can change the one without the other, and any user may read it.
 */
function load(name) {
  if (!name.startsWith('./')) return outside(name);
  const known = loaded.get(name);
  if (known !== undefined) return known.exports;
  const filename = join(PROGRAM, name);
  const { text, code } = opened.get(name) ?? open(name);
  opened.delete(name);
  const cachedData = code === undefined ? undefined : readAndClose(code);
  // The build writes ASCII only, which V8 keeps as it is.
  const script = new Script(readAndClose(text, 'latin1'), { filename, cachedData });
  const module = { exports: {}, script };
  loaded.set(name, module);
  script.runInThisContext()(module.exports, load, module, filename, PROGRAM);
  return module.exports;
}

/** Only a server looks at the sources of this part: they are too many for the start of each command. */
const SERVER = 'server.js';

/**
 * Whether the build is as the sources are. A package has none. In a clone the build wrote down which files it read for
 * each part, and how they were.
 */
function isCurrent(command) {
  if (!existsSync(join(ROOT, 'cli', 'src'))) return true;
  const list = join(ROOT, 'dist', 'sources.json');
  if (!existsSync(list)) return false;
  return Object.entries(JSON.parse(readFileSync(list, 'utf8'))).every(
    ([part, files]) => (command !== 'server' && part === SERVER) || files.every(isUnchanged),
  );
}

function isUnchanged([path, bytes, changed]) {
  const now = statSync(`${ROOT}/${path}`, { throwIfNoEntry: false });
  return now !== undefined && now.size === bytes && now.mtimeMs === changed;
}

async function start() {
  const args = process.argv.slice(2);
  const built = isCurrent(args[0]);
  if (built && args[0] === 'server') {
    // An upgrade replaces the files below a running server, which goes on with its own until it is restarted.
    for (const name of readdirSync(PROGRAM)) if (name.endsWith('.js')) opened.set(`./${name}`, open(name));
    // The first listener would load it the slow way.
    outside('node:cluster');
  }
  const { main } = built ? load('./main.js') : await sources();
  process.exitCode = await main(args);
}

function sources() {
  // Compiled code stands beside the code itself, so nobody can poison the one without changing the other. Node's own
  // place, a folder in /tmp, is open to others.
  require('node:module').enableCompileCache(join(ROOT, 'node_modules', '.cache', 'holdfast'));
  return import('../cli/src/index.ts');
}

if (require.main === module) start();

module.exports = { PROGRAM, COMPILED, DEFAULTS, load, loaded };
