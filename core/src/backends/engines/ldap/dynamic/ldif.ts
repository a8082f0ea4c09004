/** LDIF (RFC 2849): records that add, modify and delete entries. Errors name lines and never show values. */
import { type Bytes, fromBase64, tryText, utf8 } from '../../../../base/bytes.ts';
import type { Attribute, Change, Modification } from '../../../../base/directories.ts';

export class LdifError extends Error {
  override readonly name = 'LdifError';
}

type Line = { readonly number: number; readonly text: string };
type Pair = Line & { readonly name: string; readonly value: Bytes };

const OPERATIONS = ['add', 'delete', 'replace'] as const;

/** Parses LDIF into directory changes. Throws LdifError. */
export function parseLdif(source: string): readonly Change[] {
  const changes = recordsOf(source).map(changeOf);
  if (changes.length === 0) throw new LdifError('must specify at least one LDIF entry');
  return changes;
}

/** Splits the source into records, without comments and the version line, and with folded lines joined. */
function recordsOf(source: string): readonly (readonly Line[])[] {
  const records: Line[][] = [[]];
  for (const [at, text] of source
    .replace(/^\uFEFF/, '')
    .split(/\r\n?|\n/)
    .entries()) {
    const record = records.at(-1) ?? [];
    const folded = text.startsWith(' ') && text.trim() !== '' ? record.pop() : undefined;
    if (folded !== undefined) record.push({ ...folded, text: folded.text + text.slice(1) });
    else if (text.trim() === '') records.push([]);
    else record.push({ number: at + 1, text });
  }
  const [first = [], ...others] = records
    .map((lines) => lines.filter(({ text }) => !text.startsWith('#')))
    .filter((lines) => lines.length > 0);
  const hasVersion = /^version: *1 *$/i.test(first[0]?.text ?? '');
  return [first.slice(hasVersion ? 1 : 0), ...others].filter((lines) => lines.length > 0);
}

function changeOf([head = { number: 1, text: '' }, ...lines]: readonly Line[]): Change {
  if (!/^dn:/i.test(head.text)) throw wrong(head, "missing 'dn:'");
  const dn = wordOf(pairOf(head));
  const [second = head] = lines;
  if (/^control:/i.test(second.text)) throw wrong(second, 'controls are not supported');
  const hasType = /^changetype:/i.test(second.text);
  const kind = hasType ? wordOf(pairOf(second)).toLowerCase() : 'add';
  const body = lines.slice(hasType ? 1 : 0);
  const stray = body.find(({ text }) => /^(?:dn|changetype):/i.test(text));
  if (stray !== undefined) throw wrong(stray, 'a record begins with dn and changetype, after an empty line');
  if (kind === 'modify') return { kind, dn, modifications: modificationsOf(head, body) };
  const pairs = body.filter((line) => !isSeparator(line)).map(pairOf);
  if (kind === 'add' && pairs.length > 0) return { kind, dn, attributes: attributesOf(pairs) };
  if (kind === 'delete' && pairs.length === 0) return { kind, dn };
  if (kind === 'add') throw wrong(head, 'the entry has no attributes');
  throw wrong(
    second,
    kind === 'delete' ? 'a deletion has no attributes' : 'changetype must be add, modify or delete',
  );
}

function attributesOf(pairs: readonly Pair[]): readonly Attribute[] {
  const byName = new Map<string, { readonly name: string; readonly values: Bytes[] }>();
  for (const { name, value } of pairs) {
    const attribute = byName.get(name.toLowerCase()) ?? { name, values: [] };
    attribute.values.push(value);
    byName.set(name.toLowerCase(), attribute);
  }
  return [...byName.values()];
}

function modificationsOf(head: Line, lines: readonly Line[]): readonly Modification[] {
  const modifications: Modification[] = [];
  let open: (Modification & { readonly values: Bytes[] }) | undefined;
  for (const line of lines) {
    const pair = isSeparator(line) ? undefined : pairOf(line);
    if (pair === undefined) open = undefined;
    else if (open === undefined) {
      const operation = OPERATIONS.find((one) => one === pair.name.toLowerCase());
      if (operation === undefined) throw wrong(line, 'expected add, delete or replace');
      open = { operation, name: wordOf(pair), values: [] };
      modifications.push(open);
    } else if (pair.name.toLowerCase() === open.name.toLowerCase()) open.values.push(pair.value);
    else throw wrong(line, `expected a value of ${open.name}, or "-"`);
  }
  if (modifications.length === 0) throw wrong(head, 'the record modifies nothing');
  return modifications;
}

function pairOf(line: Line): Pair {
  const [, name, marker, text = ''] = /^([a-z\d][\w.;-]*):([:<]?) *(.*)$/is.exec(line.text) ?? [];
  if (name === undefined) throw wrong(line, 'expected "attribute: value"');
  // The author of a template may not read the files of the server.
  if (marker === '<') throw wrong(line, 'values from URLs are not supported');
  const value = marker === ':' ? fromBase64(text.trim()) : utf8(text);
  if (value === undefined) throw wrong(line, 'the value after "::" is not base64');
  return { ...line, name, value };
}

function wordOf(pair: Pair): string {
  const text = tryText(pair.value)?.trim() ?? '';
  if (text === '') throw wrong(pair, `${pair.name} needs a text`);
  return text;
}

function isSeparator({ text }: Line): boolean {
  return text.trim() === '-';
}

function wrong({ number }: Line, why: string): LdifError {
  return new LdifError(`error in line ${number}: ${why}`);
}
