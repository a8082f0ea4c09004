'use strict';
// Entry of the program for Node.js; `bin/holdfast` starts it with the right flags. Runs what `npm run build` made, or the
// sources where they changed since.
const { existsSync, openSync, readFileSync, readSync, statSync } = require('node:fs');
// Asking for `node:module` would load its source maps too.
const { isBuiltin } = module.constructor;
const { join } = require('node:path');
const { Script } = require('node:vm');

const ROOT = join(__dirname, '..');
const PROGRAM = join(ROOT, 'dist', 'program');

/** Compiled code is good for one release of Node.js on one kind of machine. */
const COMPILED = join(PROGRAM, `${process.version}-${process.platform}-${process.arch}.code`);

const loaded = new Map();
/** See server/src/process/memory-pressure.ts. */
const LOADING_CODE = 'holdfast:loading-code';

const TEXT = join(PROGRAM, 'program.js');
/** For each part: start and length of its text and of its compiled code, its first line, and the parts that it needs. */
const PARTS = join(PROGRAM, 'parts.json');

/** The files stay open. An upgrade replaces them below a running server, which goes on with its own until it is restarted. */
let opened;

function files() {
  opened ??= {
    parts: JSON.parse(readFileSync(PARTS, 'utf8')),
    text: openSync(TEXT),
    code: existsSync(COMPILED) ? openSync(COMPILED) : undefined,
  };
  return opened;
}

function read(descriptor, [start, length]) {
  const bytes = Buffer.allocUnsafeSlow(length);
  if (readSync(descriptor, bytes, 0, length, start) < length)
    throw new Error(`a file in ${PROGRAM} is cut short`);
  return bytes;
}

/** Flags of `bin/holdfast` under which V8 refuses the compiled code of Node's own modules, each with its default. */
const DEFAULTS = new Map([
  ['--disallow-code-generation-from-strings', '--no-disallow-code-generation-from-strings'],
  ['--initial-old-space-size=64', '--initial-old-space-size=0'],
  ['--heap-growing-percent=50', '--heap-growing-percent=0'],
  ['--external-memory-accounted-in-global-limit', '--no-external-memory-accounted-in-global-limit'],
  ['--no-allocation-site-pretenuring', '--allocation-site-pretenuring'],
  ['--no-memory-reducer', '--memory-reducer'],
  ['--retain-maps-for-n-gc=1000', '--retain-maps-for-n-gc=2'],
  ['--no-regexp-peephole-optimization', '--regexp-peephole-optimization'],
]);

const given = process.execArgv.filter((flag) => DEFAULTS.has(flag));
/** Node.js brings these along. */
const required = new Set(['node:fs', 'node:path', 'node:url']);

/** The collector's flags must not change during a full collection. None runs early in a start, below 64 MB. */
function precedesCollections() {
  const heap = require('node:v8').getHeapStatistics();
  return process.uptime() < 4 && heap.total_heap_size + heap.external_memory < 56 * 1024 * 1024;
}

/**
 * `require` of what the program does not contain. During a start, Node's own modules load under V8's defaults, in half the time.
 * `eval` stays forbidden meanwhile, because a context takes that rule when it is made.
 */
function outside(name) {
  if (!isBuiltin(name) || required.has(name)) return require(name);
  required.add(name);
  if (!precedesCollections()) return require(name);
  process.emit(LOADING_CODE);
  const { setFlagsFromString } = require('node:v8');
  setFlagsFromString(given.map((flag) => DEFAULTS.get(flag)).join(' '));
  try {
    return require(name);
  } finally {
    setFlagsFromString(given.join(' '));
  }
}

/**
 * Gives V8 the code that it compiled when the package was made. That lies beside the text that it was made from, so nobody
 * can change the one without the other, and any user may read it.
 */
function compile(name) {
  const { parts, text, code } = files();
  const part = parts[name];
  process.emit(LOADING_CODE);
  const cachedData = code === undefined ? undefined : read(code, part.code);
  // The build writes ASCII only, which V8 keeps as it is.
  return new Script(read(text, part.text).toString('latin1'), {
    // Code that the build compiles keeps this name, which must not depend on the builder's directory.
    filename: cachedData === undefined ? 'program.js' : TEXT,
    lineOffset: part.line,
    cachedData,
  });
}

/** `require` of the built program. */
function load(name) {
  if (!name.startsWith('./')) return outside(name);
  const known = loaded.get(name);
  if (known !== undefined) return known.exports;
  const module = { exports: {}, script: compile(name) };
  module.script.runInThisContext()(module.exports, load, module, TEXT, PROGRAM);
  loaded.set(name, module);
  return module.exports;
}

/** `import()` of the built program: others get a turn of the event loop before and after each part. */
load.inTurns = async (name) => {
  if (loaded.has(name)) return;
  for (const needed of files().parts[name].needs) await load.inTurns(needed);
  await new Promise(setImmediate);
  load(name);
  await new Promise(setImmediate);
};

/**
 * Whether the build is as the sources are. A package has none. In a clone the build wrote down which files it read,
 * and how they were. A server and a command each look at their own: all are too many for a start.
 */
function isCurrent(command) {
  if (!existsSync(join(ROOT, 'cli', 'src'))) return true;
  const list = join(ROOT, 'dist', command === 'server' ? 'server-sources.json' : 'command-sources.json');
  if (!existsSync(list)) return false;
  return JSON.parse(readFileSync(list, 'utf8')).every(isUnchanged);
}

function isUnchanged([path, bytes, changed]) {
  const now = statSync(`${ROOT}/${path}`, { throwIfNoEntry: false });
  return now !== undefined && now.size === bytes && now.mtimeMs === changed;
}

async function start() {
  const args = process.argv.slice(2);
  const built = isCurrent(args[0]);
  // The first listener would load it the slow way.
  if (built && args[0] === 'server') outside('node:cluster');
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

module.exports = { PARTS, COMPILED, DEFAULTS, compile, isCurrent, load, loaded };
