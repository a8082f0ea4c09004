/** Repository rules that the compiler cannot check. Each is a function from sources to complaints. */
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from './layers.ts';

export type File = { readonly path: string; readonly text: string };

const CODE = ['api', 'core', 'server', 'cli', 'sim', 'web', 'tools', 'packaging', 'tests'].map(
  (name) => `${name}/**/*.{ts,tsx}`,
);

/** All TypeScript of the repository. */
export function allCode(): readonly File[] {
  return globSync(CODE, { cwd: ROOT, exclude: (name) => name === 'node_modules' || name === 'dist' })
    .filter((path) => !path.includes('node_modules/') && !path.includes('/dist/'))
    .sort()
    .map((path) => ({ path, text: readFileSync(join(ROOT, path), 'utf8') }));
}

function production(file: File): boolean {
  return !/\.test\.tsx?$/.test(file.path) && !file.path.includes('/testing/');
}

/** Source without comments and string contents, so that words in prose do not count. */
export function codeOnly(text: string): string {
  return text
    .replace(/\/\*[\s\S]*?\*\//g, '')
    .replace(/(^|[^:'"`])\/\/[^\n]*/g, '$1')
    .replace(/'(?:[^'\\\n]|\\.)*'|"(?:[^"\\\n]|\\.)*"/g, "''");
}

const CORE_BANS: readonly (readonly [RegExp, string])[] = [
  [/\bDate\.now\(|\bnew Date\(\s*\)/, 'take the time from env.clock'],
  [/\bMath\.random\(/, 'take randomness from env.entropy'],
  [/\b(?:setTimeout|setInterval|setImmediate|queueMicrotask)\(/, 'wait with env.timers'],
  [/\bprocess\./, 'core has no process: take it as an argument'],
  [/\bconsole\./, 'log with env.log'],
  // Not a method of that name, called or declared.
  [/(?<!\.)\bfetch\((?!\s*\w+: )/, 'core opens no connection: take it as a dependency'],
  [/\bBuffer\b/, 'use Uint8Array and base/bytes.ts'],
];

/** What core may not use, each with what to use instead. */
export function coreBans(files: readonly File[]): readonly string[] {
  const found: string[] = [];
  for (const file of files.filter((f) => f.path.startsWith('core/src/') && production(f))) {
    if (/from 'node:/.test(file.text)) found.push(`${file.path}: imports node:*; core is pure`);
    const code = codeOnly(file.text);
    for (const [pattern, instead] of CORE_BANS) {
      const hit = pattern.exec(code);
      if (hit !== null) found.push(`${file.path}: ${hit[0]} - ${instead}`);
    }
  }
  return found;
}

/** Module-level state of core that holds no data of a server, and why. */
export const MODULE_STATE_ALLOWED: Readonly<Record<string, string>> = {
  'core/src/base/slab.ts slab': 'an allocator: each byte is handed out once',
  'core/src/base/slab.ts left': 'the same allocator',
  'core/src/requests/kernel/validation/unsupported.ts REFUSED':
    'a constant table of the endpoint declarations, built lazily',
  'core/src/base/x509/signature.ts algorithmsByName': 'a constant table, built lazily',
};

/** A mutable container as the value, or as one of its fields. What a function creates belongs to its caller. */
const CONTAINER =
  /(?:^|^\{[^=\n]*\w: |\n {2}\w+: )new (?:(?:WeakMap|WeakSet|RecentlyUsed|Memory|Mutex)\b|(?:Map|Set)(?:<.*>)?\(\))/;
/** A weak map by one of these is a global cache wherever it is declared. */
const KEYED_BY_NODE = /\bWeak(?:Map|Set)<(?:Env|Core|Metrics|Signal)\b/;

/** Finds module-level state in core. It would be shared by all servers of a process, and outlive seals and mounts. */
export function moduleState(files: readonly File[], allowed = MODULE_STATE_ALLOWED): readonly string[] {
  const found: string[] = [];
  const advice = 'declare a Slot, and keep the value in a mount instance or in core.memory';
  for (const { path, text } of files.filter((f) => f.path.startsWith('core/src/') && production(f))) {
    const code = codeOnly(text);
    const keyed = KEYED_BY_NODE.exec(code);
    if (keyed !== null) found.push(`${path}: ${keyed[0]}, …> is a global cache; ${advice}`);
    for (const { name, isVariable, type, value } of declarations(code)) {
      const isGrowing = /^(?:\[\]|\{\})$/.test(value) && !/^(?:readonly |Readonly|Json\b)/.test(type);
      if ((isVariable || isGrowing || CONTAINER.test(value)) && allowed[`${path} ${name}`] === undefined)
        found.push(`${path}: ${name} is module-level state; ${advice}`);
    }
  }
  return found;
}

/** The top-level variables and static fields of formatted code. */
function declarations(code: string) {
  const topLevel = code.matchAll(/^(?:export )?(const|let|var) (\w+)(.*(?:\n[ )\]}>].*)*)/gm);
  const statics = code.matchAll(/^ +(?:private )?(static(?: readonly)?) (#?\w+)(\??:.*| =.*)/gm);
  return [...topLevel, ...statics].map(([, keyword, name, rest = '']) => {
    const [, type = '', value = ''] = /^\??:? ?(.*?) ?=\s+(.*?);?\s*$/s.exec(rest) ?? [];
    return { name, isVariable: keyword !== 'const' && keyword !== 'static readonly', type, value };
  });
}

const FORMULAS: readonly (readonly [RegExp, string])[] = [
  [
    /(?:_MS\w*|Ms) \* 2 \*\* |(?:Ms|pause|delay) \*= 2\b|Math\.min\((?:\w+, )?2 \* [\w.#]*(?:pause|wait|retry|delay|backoff)/,
    'use backoffMs or Backoff',
  ],
  [/\b(?:PAUSE|REST|SLEEP)_PER_WORK\b|_FACTOR \* \([\w.#]*clock\.monotonic\(\) - /, 'use base/budget.ts'],
];

/** Private backoff formulas and throttles in the product. */
export function privateFormulas(files: readonly File[]): readonly string[] {
  return files
    .filter((file) => /^(?:core|server|cli)\//.test(file.path) && production(file))
    .flatMap(({ path, text }) =>
      FORMULAS.filter(([pattern]) => pattern.test(text)).map(([, instead]) => `${path}: ${instead}`),
    );
}

const NAME_BANS = /(?:^|\/)(?:utils?|helpers?|common|managers?|services?|misc)(?:\.|\/|-)/;

/** Finds file names that say nothing. */
export function fileNames(files: readonly File[]): readonly string[] {
  const found: string[] = [];
  for (const { path } of files) {
    if (NAME_BANS.test(path)) found.push(`${path}: name it after what it holds`);
    if (!path.startsWith('web/') && !/^[a-z0-9./{}_-]+$/.test(path))
      found.push(`${path}: file names are kebab-case`);
  }
  return found;
}

/** Where React (pages that are loaded late), the test runner (reporters) and a test that loads a whole folder want a default export. */
const DEFAULT_EXPORTS = [
  'web/',
  'tools/findings.ts',
  'tests/proof/convert/areas/',
  'tests/proof/convert/export-areas/',
];

const SILENCED =
  /\b(?:it|test|describe|t|context)\.(?:skip|only|todo)\b|\{\s*(?:skip|only|todo)\b(?!\()|,\s*(?:skip|todo):/;

/** Vault gave this command a flag `-skip`. */
const HAS_SKIP_FLAG = 'cli/src/commands/operator/diagnose.ts';

/** Default exports, leftovers and silenced tests. */
export function leftovers(files: readonly File[]): readonly string[] {
  const found: string[] = [];
  for (const file of files) {
    const code = codeOnly(file.text);
    if (/\bexport default\b/.test(code) && !DEFAULT_EXPORTS.some((path) => file.path.startsWith(path)))
      found.push(`${file.path}: default export`);
    if (file.path !== HAS_SKIP_FLAG && SILENCED.test(code)) found.push(`${file.path}: silenced test`);
    if (new RegExp(`@ts-(?:${['ig', 'nore'].join('')}|${['no', 'check'].join('')})`).test(file.text))
      found.push(`${file.path}: silenced compiler`);
    const marker = new RegExp(
      `\\b(?:${['TO', 'DO'].join('')}|${['FIX', 'ME'].join('')}|${['X', 'XX'].join('')})\\b`,
    );
    if (marker.test(file.text)) found.push(`${file.path}: unfinished work marker`);
  }
  return found;
}

/** Numbered references to lists that a reader does not have. The comment should give the reason itself. S3 is the object store. */
const DEAD_REFERENCES =
  /\b(?:[Cc]ontract|[Aa]rchitecture|[Ii]nvariants?|[Pp]erformance) (?:section |line |row )?\d|\b(?!S3\b)[SP]\d{1,2}\b(?!['"`-])/;

/** Comments and names of tests that cite such a number. */
export function deadReferences(files: readonly File[]): readonly string[] {
  return files.flatMap(({ path, text }) =>
    (text.match(/\/\*[\s\S]*?\*\/|(?:^|\s)\/\/[^\n]*|\b(?:test|describe)\((['"`]).*?\1/g) ?? [])
      .map((prose) => DEAD_REFERENCES.exec(prose)?.[0])
      .filter((found) => found !== undefined)
      .map((found) => `${path}: "${found}" points at nothing; write the reason out`),
  );
}

/** Files of core and server that nobody imports, entry points aside. */
export function unusedFiles(files: readonly File[]): readonly string[] {
  const code = files.filter(production);
  const imported = new Set<string>();
  for (const file of files) {
    for (const found of file.text.matchAll(
      /from '([^']+)'|import\('([^']+)'\)|new URL\('([^']+)'|<reference path="([^"]+)"/g,
    )) {
      const target = (found[1] ?? found[2] ?? found[3] ?? found[4]) as string;
      if (target.startsWith('.')) imported.add(join(file.path, '..', target));
      const door = /^@holdfast\/([a-z]+)(?:\/(.+))?$/.exec(target);
      if (door !== null) imported.add(`${door[1]}/src/${door[2] ?? 'index'}.ts`);
    }
  }
  const entries = /(?:^|\/)(?:[a-z-]+-)?(?:main|index)\.tsx?$|-worker\.ts$|\.d\.ts$|vite\.config\.ts$/;
  const loadedByName = /^tests\/(?:acceptance\/workers|proof\/convert\/(?:export-)?areas)\//;
  return code
    .filter(
      (f) =>
        !f.path.startsWith('tools/') &&
        !loadedByName.test(f.path) &&
        !f.path.startsWith('web/') &&
        !entries.test(f.path) &&
        !imported.has(f.path),
    )
    .map((f) => `${f.path}: nobody imports it`);
}

/** Playwright's methods that read the page once. `evaluate` counts only for the focus: no matcher covers its other uses. */
const PAGE_READ =
  /\.(?:count|innerText|innerHTML|textContent|inputValue|getAttribute|allInnerTexts|allTextContents|boundingBox|ariaSnapshot|is(?:Visible|Hidden|Checked|Disabled|Enabled|Editable))\(|\bpage\.(?:url|title|content)\(|\bdocument\.activeElement\b/;

/** Assertions of browser tests that read the page once, directly or through a constant or function of the same file. */
export function oneShotAssertions(files: readonly File[]): readonly string[] {
  const found: string[] = [];
  for (const { path, text } of files) {
    if (!path.startsWith('web/e2e/') && !/^import .*\/web\/e2e\//m.test(text)) continue;
    const readers = pageReaders(text);
    for (const { 0: call, 1: checked = '', 2: given = '', index } of text.matchAll(
      /\bassert(?:\.\w+)?\((.*?)\);$|\bexpect\((.*?)\)\s*\.(?:not|to)/gms,
    )) {
      const values = checked + given;
      const [, subject = '', member] = /^[\s[(!]*(?:await )?(\w+)(\.path\b(?!\())?/.exec(values) ?? [];
      const isRead = readers.some(
        ({ name, start, end }) => name === subject && start <= index && index < end,
      );
      if (isRead || member !== undefined || PAGE_READ.test(values))
        found.push(`${path}: reads the page once; use expect.ts or absence.ts: ${call.replace(/\s+/g, ' ')}`);
    }
  }
  return found;
}

/** The constants that hold a read of the page and the functions that return one, each with the offsets of its scope. */
function pageReaders(text: string) {
  return [...text.matchAll(/^( *)(?:export )?(?:async )?(const|let|function) (\w+)/gm)].flatMap(
    ({ 1: indent = '', 2: keyword, 3: name, index }) => {
      const rest = text.slice(index);
      // The formatter indents the continuation of a declaration, and ends a block further to the left.
      const declaration = rest.slice(0, rest.search(new RegExp(`\\n(?!${indent}[ )\\]}]|\\n)|$`)));
      const hasBody = keyword === 'function' || /=> \{$/m.test(declaration);
      const value = hasBody ? (declaration.match(/\breturn\b.*?;$/gms) ?? []).join() : declaration;
      if (!PAGE_READ.test(value)) return [];
      if (indent === '') return [{ name, start: 0, end: text.length }];
      return [{ name, start: index, end: index + rest.search(new RegExp(`\\n(?!${indent}|\\n)|$`)) }];
    },
  );
}

/** `until` fails the test if its condition never holds, and so do a browser's waits for visible content. */
const ASSERTS = /\bassert\b|\bawait expect\b|\buntil\(|\bawait \w+\.(?:see|heading)\(/;

/** Names in `file` whose use is an assertion: functions that assert, here or in a file it imports from. */
function assertingNames(file: File, all: ReadonlyMap<string, File>): ReadonlySet<string> {
  const names = new Set<string>();
  for (const found of file.text.matchAll(
    /^(?:export )?(?:async )?function (\w+)[\s\S]*?^\}|^const (\w+) =[\s\S]*?\n(?=\S)/gm,
  )) {
    if (ASSERTS.test(found[0])) names.add((found[1] ?? found[2]) as string);
  }
  for (const found of file.text.matchAll(/import \{([^}]*)\} from '(\.[^']+)'/g)) {
    const from = all.get(join(file.path, '..', found[2] as string));
    if (from === undefined || !/node:assert|\bassert\.ts'|throw new Error/.test(from.text)) continue;
    for (const name of (found[1] as string).split(','))
      names.add(name.replace(/^\s*(?:type )?|\s+as.*$/g, '').trim());
  }
  return names;
}

/** Tests that would pass whatever the code does. */
export function assertlessTests(files: readonly File[]): readonly string[] {
  const all = new Map(files.map((file) => [file.path, file]));
  const found: string[] = [];
  for (const file of files.filter((f) => f.path.endsWith('.test.ts'))) {
    const names = assertingNames(file, all);
    // The formatter ends a block at the indentation of its first line.
    for (const block of file.text.matchAll(
      /(?:^|\n)( *)(?:test|it)\((?:[^\n]*\);(?=\n)|[\s\S]*?\n\1\}?\);)/g,
    )) {
      const words = block[0].match(/\w+/g) ?? [];
      if (ASSERTS.test(block[0]) || words.some((word) => names.has(word))) continue;
      found.push(`${file.path}: asserts nothing: ${block[0].trim().split('\n')[0]}`);
    }
  }
  return found;
}
