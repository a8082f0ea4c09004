/** Runs every command of docs/guide.md verbatim, by command line and by cURL, and compares the output. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, delimiter, join } from 'node:path';
import type { TestContext } from 'node:test';
import { writeTlsFiles } from '../../tools/cluster/certificates.ts';
import { freePort } from '../../tools/cluster/ports.ts';
import { ROOT } from '../../tools/layers.ts';

export type Way = 'command line' | 'cURL';

type Block = {
  /** The file and line at which it starts. */
  readonly place: string;
  readonly way: Way | 'both';
  readonly script: string;
  /** What it must print; undefined when the page shows nothing. */
  readonly output: { readonly form: 'text' | 'json'; readonly text: string } | undefined;
};

/** Parses the blocks of the page: `sh` is run, and a `text` or `json` block after it is its output. */
export function blocksOf(page: string, file = 'docs/guide.md'): readonly Block[] {
  const blocks: Block[] = [];
  let way: Block['way'] = 'both';
  let before: 'script' | 'other' = 'other';
  const lines = page.split('\n');
  for (let at = 0; at < lines.length; at++) {
    const line = lines[at] as string;
    const heading = /^(#+) (.*)$/.exec(line);
    if (heading !== null) {
      const named = /^With (?:the )?(command line|cURL)$/.exec(heading[2] as string);
      way = named === null ? 'both' : (named[1] as Way);
      before = 'other';
    }
    if (!line.startsWith('```')) {
      // An output block directly follows its command.
      if (line !== '') before = 'other';
      continue;
    }
    const end = lines.indexOf('```', at + 1);
    assert.ok(end > 0, `line ${at + 1}: a block without an end`);
    const text = lines.slice(at + 1, end).join('\n');
    const language = line.slice(3);
    const last = blocks.at(-1);
    if (language === 'sh') {
      blocks.push({ place: `${file}:${at + 1}`, way, script: text, output: undefined });
      before = 'script';
    } else if (before === 'script' && last !== undefined && (language === 'text' || language === 'json')) {
      blocks[blocks.length - 1] = { ...last, output: { form: language, text } };
      before = 'other';
    }
    at = end;
  }
  return blocks;
}

/** Whether `actual` is what the page shows. `…` stands for any part of a line, or alone on a line for any number of lines. */
export function looksLike(shown: string, actual: string): boolean {
  const lines = (text: string) => text.split('\n').map((line) => line.trimEnd());
  const pattern = lines(shown)
    .map((line) => (line === '…' ? '(?:.*\\n)*' : `${line.split('…').map(RegExp.escape).join('.*')}\\n`))
    .join('');
  return new RegExp(`^${pattern}$`).test(`${lines(actual).join('\n').trim()}\n`);
}

/** JSON as the page shows it: two spaces of indent. */
function pretty(text: string): string {
  return JSON.stringify(JSON.parse(text), null, 2);
}

const MARK = '@@@@';

/** Ports of the page; each run has its own. */
const PORTS = ['8200', '8201', '8300', '8301'];

/** Creates an empty folder. The servers that the page starts there are stopped with the test. */
function guideFolder(t: TestContext): string {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-guide-'));
  t.after(() => {
    for (const file of readdirSync(folder).filter((name) => name.endsWith('.pid'))) {
      try {
        process.kill(Number(readFileSync(join(folder, file), 'utf8')), 'SIGKILL');
      } catch (error) {
        // The page stops them itself when it is run to its end.
        if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error;
      }
    }
    rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
  });
  return folder;
}

/** Runs all blocks in one shell; returns what each printed. */
async function runBlocks(blocks: readonly Block[], folder: string): Promise<readonly string[]> {
  const real = await Promise.all(PORTS.map(async (shown) => [shown, String(await freePort())] as const));
  const script = ['set -euo pipefail', 'exec 2>&1'];
  for (const [at, { script: commands }] of blocks.entries()) {
    const withPorts = real.reduce((all, [shown, port]) => all.replaceAll(shown, port), commands);
    script.push(`echo; echo '${MARK} ${at}'`, withPorts);
  }
  const file = join(folder, 'guide.sh');
  writeFileSync(file, `${script.join('\n')}\n`);
  const { VAULT_TOKEN: _token, ...env } = process.env;
  const { status, text } = await new Promise<{ status: number; text: string }>((resolve) => {
    execFile(
      'bash',
      [file],
      {
        cwd: folder,
        env: { ...env, HOME: folder, PATH: `${join(ROOT, 'bin')}${delimiter}${env['PATH'] ?? ''}` },
      },
      (error, stdout) => resolve({ status: error === null ? 0 : 1, text: stdout }),
    );
  });
  const outputs = real
    .reduce((all, [shown, port]) => all.replaceAll(`127.0.0.1:${port}`, `127.0.0.1:${shown}`), text)
    .split(new RegExp(`\\n?${MARK} \\d+\\n`))
    .slice(1);
  assert.equal(status, 0, `${blocks[outputs.length - 1]?.place}: ${outputs.at(-1)}`);
  return outputs;
}

export const PAGE = readFileSync(join(ROOT, 'docs', 'guide.md'), 'utf8');

/**
 * Generates the page's self-signed certificate, and names its file. The page uses openssl, as does the cURL variant of the test;
 * this variant must run with only Node.js and npm installed.
 */
async function certificateOf(folder: string): Promise<readonly string[]> {
  const { caFile, certFile } = await writeTlsFiles(folder);
  writeFileSync(caFile, readFileSync(certFile, 'utf8') + readFileSync(caFile, 'utf8'));
  return [basename(caFile)];
}

/** The blocks of a page's tutorial: all of them if its title says "Tutorial", and otherwise those of the section that does. */
export function tutorialOf(file: string): readonly Block[] {
  const page = readFileSync(join(ROOT, file), 'utf8');
  if (page.startsWith('# Tutorial')) return blocksOf(page, file);
  const section = /^## Tutorial.*\n(?:(?!## ).*\n)*/m.exec(page) ?? assert.fail(`${file} has no tutorial`);
  // Empty lines in place of the earlier sections keep the line numbers.
  return blocksOf(page.slice(0, section.index).replace(/.+/g, '') + section[0], file);
}

/** The blocks of another tutorial, which begins with the two servers of this one. */
export function afterSetUp(file: string): readonly Block[] {
  const setUp = blocksOf(PAGE.slice(0, PAGE.indexOf('## Enable replication')));
  return [...setUp, ...tutorialOf(file)];
}

/** Runs a whole page in one of its two ways and compares what each command prints. Returns the folder that it ran in. */
export async function followGuide(t: TestContext, way: Way, page = blocksOf(PAGE)): Promise<string> {
  const folder = guideFolder(t);
  const ready = way === 'cURL' ? [] : await certificateOf(folder);
  const blocks = page.filter(
    (block) =>
      (block.way === way || block.way === 'both') &&
      !ready.some((file) => block.script.includes(`-out ${file}`)),
  );
  const outputs = await runBlocks(blocks, folder);
  const others = blocks.flatMap(({ output, place }, i) => {
    const printed = (outputs[i] as string).trim();
    const actual = output?.form === 'json' ? pretty(printed) : printed;
    return looksLike(output?.text ?? '', actual) ? [] : [`${place} prints:\n${actual}`];
  });
  assert.equal(others.join('\n\n'), '');
  return folder;
}
