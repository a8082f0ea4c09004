/**
 * Compares a draft, the files that `deploy generate` intends to write, with the files in its directory. No diff shows the content
 * of a secret, or of a hand-edited file, which may contain one.
 */
import { statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { diffLines } from '@holdfast/api/line-diff';
import { checksum, type Draft } from './draft.ts';
import { isSecret, LAYOUT } from './layout.ts';
import type { Lock } from './lock.ts';

export type Change = { readonly path: string; readonly reason: string; readonly diff: readonly string[] } & (
  | { readonly action: 'create' | 'update'; readonly content: Buffer }
  | { readonly action: 'remove' | 'protect' }
);

/** Git for Windows would check these out with CRLF, which the shell and HAProxy do not read. */
const LINE_END_RULES = [
  'nodes/**',
  'haproxy/**',
  'prometheus/**',
  'policies/**',
  'helm/**',
  'requests/**',
  LAYOUT.ca,
  LAYOUT.lock,
].map((pattern) => `/${pattern} -text`);

/**
 * Lists the changes in an order that is safe to apply: keys come before what depends on them. `generated` has the checksums that
 * the last run recorded, by which hand edits are detected. With `overwrites`, an edited file is replaced and a copy is kept.
 */
export function changesOf(draft: Draft, generated: Lock['files'], overwrites: boolean): readonly Change[] {
  const paths = [...new Set([...draft.files.keys(), ...Object.keys(generated)])];
  const rank = (path: string) => (draft.files.get(path)?.kind === 'key' ? 0 : isSecret(path) ? 1 : 2);
  return [
    ...withRules(draft, LAYOUT.gitignore, [`/${LAYOUT.secrets}/`], `ignores /${LAYOUT.secrets}/`),
    ...withRules(draft, LAYOUT.gitattributes, LINE_END_RULES, 'keeps the line ends of generated files'),
    ...protectSecrets(draft),
    ...paths
      .sort()
      .sort((a, b) => rank(a) - rank(b))
      .flatMap((path) => changesAt(path, draft, generated[path], overwrites)),
  ];
}

/** The change that replaces a file, without a diff. */
export function replacement(draft: Draft, path: string, content: Buffer, reason = ''): readonly Change[] {
  const found = draft.read(path);
  return found?.equals(content)
    ? []
    : [{ action: found ? 'update' : 'create', path, content, reason, diff: [] }];
}

function changesAt(
  path: string,
  draft: Draft,
  generated: string | undefined,
  overwrites: boolean,
): readonly Change[] {
  const wanted = draft.files.get(path);
  const found = draft.read(path);
  if (found === undefined) return wanted ? replacement(draft, path, wanted.content, wanted.reason) : [];
  if (wanted?.content.equals(found)) return [];
  const change: Change = wanted
    ? { action: 'update', path, content: wanted.content, reason: wanted.reason, diff: [] }
    : { action: 'remove', path, reason: '', diff: [] };
  const isReadable = wanted !== undefined && !isSecret(path) && !/\.(?:pem|csr)$/.test(path);
  if (checksum(found) === generated)
    return [isReadable ? { ...change, diff: changedLines(found, wanted.content) } : change];
  if (checksum(withUnixLineEnds(found)) === generated)
    return [{ ...change, reason: change.reason || 'it had CRLF line ends' }];
  if (overwrites)
    return [...replacement(draft, LAYOUT.replaced(path, checksum(found)), found, 'the edited file'), change];
  if (isReadable && checksum(wanted.content) === generated) {
    draft.notes.push(`${path} was edited by hand. It is kept, and was not checked.`);
  } else {
    const origin = generated === undefined ? 'is not known as a generated file' : 'was edited by hand';
    draft.problem(
      path,
      `${origin}, and this run would ${change.action} it: move your changes into the description, then use -overwrite, which keeps a copy`,
    );
  }
  return [];
}

function withUnixLineEnds(content: Buffer): Buffer {
  return Buffer.from(content.toString('latin1').replaceAll('\r\n', '\n'), 'latin1');
}

function changedLines(before: Buffer, after: Buffer): readonly string[] {
  return diffLines(String(before), String(after))
    .filter(({ kind }) => kind !== 'kept')
    .map(({ kind, line }) => `${kind === 'gone' ? '-' : '+'} ${line}`);
}

/** Adds missing rules to a git file. The directory may be a repository with rules of its own. */
function withRules(draft: Draft, path: string, rules: readonly string[], reason: string): readonly Change[] {
  const before = String(draft.read(path) ?? '');
  const added = rules.filter((rule) => !before.split(/\r?\n/).includes(rule)).map((rule) => `${rule}\n`);
  if (added.length === 0) return [];
  return replacement(draft, path, Buffer.from(before.replace(/(?<=.)$/, '\n') + added.join('')), reason);
}

/** Restricts the modes of the secrets, because a restored copy often has wider ones. */
function protectSecrets({ files, folder }: Draft): readonly Change[] {
  const withParents = (path: string): string[] => (path === '.' ? [] : [...withParents(dirname(path)), path]);
  return [...new Set([...files.keys()].filter(isSecret).flatMap(withParents))]
    .filter((path) => ((statSync(join(folder, path), { throwIfNoEntry: false })?.mode ?? 0) & 0o077) !== 0)
    .map((path) => ({ action: 'protect', path, reason: 'other users had access', diff: [] }));
}
