/** Kubernetes label selectors, as far as roles support them: `matchLabels`, in JSON or YAML. */

import { objectOf } from '@holdfast/api/values';
import { tryParseJson } from '../../../base/json.ts';

type Labels = Readonly<Record<string, string>>;

/** The maximum length of a selector: more than all labels of a namespace. */
const SELECTOR_MAX = 16 * 1024;

/**
 * Matches `{}` and an empty `matchLabels`, without spaces, which select every namespace. Vault treats a misspelt field, `null` or
 * a blank string the same way; here such a typo does not open the role.
 */
const EMPTY_SELECTOR = /^(?:\{\}|"?matchLabels"?:\{\}|\{"?matchLabels"?:\{\}\})$/;

/** Whether the selector is written as empty, which admits every namespace. */
export function selectsAll(selector: string): boolean {
  return EMPTY_SELECTOR.test(selector.replace(/\s/g, ''));
}

/** Parses the labels that a namespace must have. Returns undefined for an invalid selector. */
export function labelsOf(selector: string): Labels | undefined {
  if (selector.length > SELECTOR_MAX) return undefined;
  if (selectsAll(selector)) return {};
  const { matchLabels, ...others } = jsonFields(selector) ?? yamlFields(selector) ?? {};
  const labels = objectOf(matchLabels);
  const count = Object.keys(labels).length;
  const fits =
    Object.values(others).every((value) => value === null) &&
    Object.values(labels).every((value) => typeof value === 'string');
  return fits && count > 0 ? (labels as Labels) : undefined;
}

/** Whether the selector matches a namespace with these labels. */
export function selects(selector: string, labels: Readonly<Record<string, unknown>>): boolean {
  const wanted = labelsOf(selector);
  return wanted !== undefined && Object.entries(wanted).every(([name, value]) => labels[name] === value);
}

function jsonFields(text: string): Readonly<Record<string, unknown>> | undefined {
  const document = tryParseJson(text);
  return document === undefined ? undefined : objectOf(document);
}

/** `matchLabels:` with one indented `name: value` a line, or with all of them between braces. */
function yamlFields(text: string): Readonly<Record<string, unknown>> | undefined {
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
  const [firstLine, ...lines] = mapping.split('\n');
  return firstLine === '' && lines.every((line) => line.startsWith(' ')) ? lines : undefined;
}

function betweenBraces(text: string): string | undefined {
  return /^\{(.*)\}$/s.exec(text.trim())?.[1];
}

/** Unquotes a label name or value. Returns undefined if Kubernetes would not accept it. */
function unquoted(part: string): string | undefined {
  return /^(["']?)([\w./-]*)\1$/.exec(part.trim())?.[2];
}
