/** Label selectors of Kubernetes, as far as roles have them: `matchLabels`, in JSON or in YAML. */

import { tryParseJson } from '../../../base/json.ts';
import { membersOf } from '../jose/answer.ts';

type Labels = Readonly<Record<string, string>>;

/** More than all labels that a namespace may have, characters. */
const SELECTOR_MAX = 16 * 1024;

/**
 * `{}` and an empty `matchLabels`, without their spaces: they mean every namespace. Vault also takes a misspelt member,
 * `null` or a blank text for that; here such a slip opens no role.
 */
const EMPTY_SELECTOR = /^(?:\{\}|"?matchLabels"?:\{\}|\{"?matchLabels"?:\{\}\})$/;

/** Whether the selector is written as empty, which admits every namespace. */
export function selectsAll(selector: string): boolean {
  return EMPTY_SELECTOR.test(selector.replace(/\s/g, ''));
}

/** The labels that a namespace has to have; undefined for a text that is no such selector. */
export function labelsOf(selector: string): Labels | undefined {
  if (selector.length > SELECTOR_MAX) return undefined;
  if (selectsAll(selector)) return {};
  const { matchLabels, ...others } = jsonMembers(selector) ?? yamlMembers(selector) ?? {};
  const labels = membersOf(matchLabels);
  const count = Object.keys(labels).length;
  const fits =
    Object.values(others).every((value) => value === null) &&
    Object.values(labels).every((value) => typeof value === 'string');
  return fits && count > 0 ? (labels as Labels) : undefined;
}

/** Whether a namespace with these labels is meant. */
export function selects(selector: string, labels: Readonly<Record<string, unknown>>): boolean {
  const wanted = labelsOf(selector);
  return wanted !== undefined && Object.entries(wanted).every(([name, value]) => labels[name] === value);
}

function jsonMembers(text: string): Readonly<Record<string, unknown>> | undefined {
  const document = tryParseJson(text);
  return document === undefined ? undefined : membersOf(document);
}

/** `matchLabels:` with one indented `name: value` a line, or with all of them between braces. */
function yamlMembers(text: string): Readonly<Record<string, unknown>> | undefined {
  const lines = text
    .split('\n')
    .map((line) => (line.split(/(?:^|\s)#/, 1)[0] ?? '').trimEnd())
    .filter((line) => line !== '');
  const document = lines.slice(lines[0] === '---' ? 1 : 0).join('\n');
  const [, , rest] = /^\s*(["']?)matchLabels\1:(\s.*)$/s.exec(betweenBraces(document) ?? document) ?? [];
  const pairs = rest === undefined ? undefined : pairsIn(rest);
  if (pairs === undefined) return undefined;
  const labels: Record<string, string> = Object.create(null);
  for (const pair of pairs) {
    const at = pair.indexOf(': ');
    const [name, value] = [pair.slice(0, at), pair.slice(at + 2)].map(unquoted);
    if (at < 0 || name === undefined || value === undefined) return undefined;
    labels[name] = value;
  }
  return { matchLabels: labels };
}

/** The `name: value` texts of a mapping in either style of YAML. */
function pairsIn(mapping: string): readonly string[] | undefined {
  const inLine = betweenBraces(mapping);
  if (inLine !== undefined) return inLine.split(',').filter((pair) => pair.trim() !== '');
  const [beside, ...lines] = mapping.split('\n');
  return beside === '' && lines.every((line) => line.startsWith(' ')) ? lines : undefined;
}

function betweenBraces(text: string): string | undefined {
  return /^\{(.*)\}$/s.exec(text.trim())?.[1];
}

/** What Kubernetes takes for names and values of labels; undefined for anything else. */
function unquoted(part: string): string | undefined {
  return /^(["']?)([\w./-]*)\1$/.exec(part.trim())?.[2];
}
