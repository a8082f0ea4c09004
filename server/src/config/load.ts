/** Reads configuration files and folders. */
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { decodeText } from '@holdfast/api/text';
import { messageOf } from '@holdfast/api/values';
import { HclError, type HclObject } from '@holdfast/core/base/hcl/ast';
import { parseHcl } from '@holdfast/core/base/hcl/parse';
import { HCL_CHARACTERS_MAX } from '@holdfast/core/base/limits';
import { assemble, type Environment } from './assemble.ts';
import { ConfigError, Findings, sourcePosition } from './findings.ts';
import { checkMachine } from './machine.ts';
import type { ServerConfig } from './server-config.ts';
import { settingDigests } from './setting-digests.ts';
import { mergeSettings, readSettings, type Settings } from './settings.ts';

export type ConfigText = { readonly file: string; readonly text: string };

/**
 * Loads and merges `paths` in order. A folder contributes its `.hcl` and `.json` files, sorted by name. Throws ConfigError with
 * every mistake and its position. On a start, the files that the configuration names are checked too. A reload leaves that to the
 * code that opens them, and continues with the old ones. If `first` supplies settings, no file is required.
 */
export function loadConfig(
  paths: readonly string[],
  environment: Environment = process.env,
  occasion: 'start' | 'reload' = 'start',
  first?: ConfigText,
): ServerConfig {
  const findings = new Findings();
  const files = new Map<string, string>();
  for (const path of paths) {
    // A file that a folder has already supplied is not read twice.
    for (const file of filesOf(path, findings)) if (!files.has(resolve(file))) files.set(resolve(file), file);
  }
  if (files.size === 0 && !findings.any && first === undefined) {
    throw new ConfigError([
      'no configuration files found: specify a file, or a directory with .hcl or .json files, with -config',
    ]);
  }
  const texts = [...files.values()].flatMap((file) => {
    const text = readText(file, findings);
    return text === undefined ? [] : [{ file, text }];
  });
  const check = occasion === 'start' ? checkMachine : undefined;
  const all = first === undefined ? texts : [first, ...texts];
  const config = parseConfig(all, environment, findings, check);
  return { ...config, sources: paths, written: settingDigests(texts.map(({ text }) => parseHcl(text))) };
}

/** Like `loadConfig`, for texts that have already been read. */
export function parseConfig(
  sources: readonly ConfigText[],
  environment: Environment,
  findings: Findings = new Findings(),
  check?: typeof checkMachine,
): ServerConfig {
  let settings: Settings = { listeners: [] };
  const files = new Set<string>();
  let unread = findings.any;
  let empty = true;
  for (const { file, text } of sources) {
    try {
      const root = parseHcl(text);
      if (root.items.length > 0) empty = false;
      settings = mergeSettings(settings, readSettings(file, root, findings, { environment, files }));
    } catch (error) {
      if (!(error instanceof HclError)) throw error;
      findings.problem(sourcePosition(file, error.position), error.message);
      unread = true;
    }
  }
  if (empty && !unread) {
    for (const { file } of sources) {
      const place = sourcePosition(file, { line: 1, column: 1 });
      findings.problem(place, 'the file is empty: "storage" and "listener" must be given');
    }
    unread = true;
  }
  // Stop here if a file could not be read or parsed: further errors would only be consequences of that.
  if (unread) findings.stopOnProblems();
  check?.(settings, environment, findings);
  const names = sources.map(({ file }) => file);
  return {
    ...assemble(settings, names, environment, findings),
    ...(files.size > 0 && { secretFiles: [...files] }),
  };
}

function filesOf(path: string, findings: Findings): readonly string[] {
  try {
    if (!statSync(path).isDirectory()) return [path];
    return readdirSync(path, { withFileTypes: true })
      .filter(
        (entry) => !entry.isDirectory() && /\.(?:hcl|json)$/.test(entry.name) && !isTemporary(entry.name),
      )
      .map((entry) => join(path, entry.name))
      .sort();
  } catch (error) {
    findings.generalProblem(`cannot read configuration ${path}: ${messageOf(error)}`);
    return [];
  }
}

/** Files that editors leave behind. */
function isTemporary(name: string): boolean {
  return name.endsWith('~') || name.startsWith('.#') || (name.startsWith('#') && name.endsWith('#'));
}

/** The text of one file; undefined, with a finding, when it cannot be read. */
function readText(file: string, findings: Findings): string | undefined {
  try {
    if (statSync(file).size > HCL_CHARACTERS_MAX) throw new Error('file is too large');
    const text = decodeText(readFileSync(file));
    // In a file whose lines end with CR alone, the first comment would swallow the rest.
    return text.includes('\n') ? text : text.replaceAll('\r', '\n');
  } catch (error) {
    findings.generalProblem(`cannot read configuration ${file}: ${messageOf(error)}`);
    return undefined;
  }
}

/** Reads and parses one file. Undefined if that fails, which is then a problem in `findings`. */
export function readTree(file: string, findings: Findings): HclObject | undefined {
  const text = readText(file, findings);
  try {
    return text === undefined ? undefined : parseHcl(text);
  } catch (error) {
    if (!(error instanceof HclError)) throw error;
    findings.problem(sourcePosition(file, error.position), error.message);
    return undefined;
  }
}
