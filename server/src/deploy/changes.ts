/** Compares a draft with its directory. No change shows the content of a secret, or of a hand edit, which may contain one. */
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

/** In the order in which they are safe to apply: keys come before what depends on them. */
export function changesOf(draft: Draft, generated: Lock['files'], overwrites: boolean): readonly Change[] {
  const paths = [...new Set([...draft.files.keys(), ...Object.keys(generated)])];
  const rank = (path: string) => (draft.files.get(path)?.kind === 'key' ? 0 : isSecret(path) ? 1 : 2);
  return [
    ...ignoreSecrets(draft),
    ...protectSecrets(draft),
    ...paths
      .sort()
      .sort((a, b) => rank(a) - rank(b))
      .flatMap((path) => changesAt(path, draft, generated[path], overwrites)),
  ];
}

/** Without a diff. */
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

function changedLines(before: Buffer, after: Buffer): readonly string[] {
  return diffLines(String(before), String(after))
    .filter(({ kind }) => kind !== 'kept')
    .map(({ kind, line }) => `${kind === 'gone' ? '-' : '+'} ${line}`);
}

/** The directory may be a repository with rules of its own. */
function ignoreSecrets(draft: Draft): readonly Change[] {
  const rule = `/${LAYOUT.secrets}/`;
  const rules = String(draft.read(LAYOUT.gitignore) ?? '');
  if (rules.split(/\r?\n/).includes(rule)) return [];
  return replacement(
    draft,
    LAYOUT.gitignore,
    Buffer.from(`${rules.replace(/(?<=.)$/, '\n')}${rule}\n`),
    `ignores ${rule}`,
  );
}

/** A restored copy of the secrets often has wider modes. */
function protectSecrets({ files, folder }: Draft): readonly Change[] {
  const withParents = (path: string): string[] => (path === '.' ? [] : [...withParents(dirname(path)), path]);
  return [...new Set([...files.keys()].filter(isSecret).flatMap(withParents))]
    .filter((path) => ((statSync(join(folder, path), { throwIfNoEntry: false })?.mode ?? 0) & 0o077) !== 0)
    .map((path) => ({ action: 'protect', path, reason: 'other users had access', diff: [] }));
}
