/** Builds and prints HCL. A generated configuration is a tree of our own items and those of the description. */
import type { HclItem, HclObject, HclPosition, HclValue } from '@holdfast/core/base/hcl/ast';
import { folded } from '../config/block-reader.ts';

type Value = string | boolean | readonly string[];

/** `from` is where the description has this line. Our own lines have none. */
export type Line = { readonly text: string; readonly from?: HclPosition | undefined };

const GENERATED: HclPosition = { line: 0, column: 0 };

/** Builds one `name = value` item for each entry. */
export function settings(values: Readonly<Record<string, Value>>): HclItem[] {
  return Object.entries(values).map(([text, value]) => ({
    keys: [{ text, position: GENERATED }],
    value: hclValue(value),
    assigned: true,
  }));
}

/** Builds a block. `keys` are its name and labels. */
export function block(keys: readonly string[], items: readonly HclItem[], position = GENERATED): HclItem {
  return { keys: keys.map((text) => ({ text, position })), value: objectOf(items), assigned: false };
}

export function objectOf(items: readonly HclItem[]): HclObject {
  return { kind: 'object', items, position: GENERATED };
}

export function nameOf(item: HclItem): string {
  return item.keys[0]?.text ?? '';
}

/** Whether an item has one of `names`, in any spelling that the server accepts. */
export function isNamed(item: HclItem, ...names: readonly string[]): boolean {
  return names.map(folded).includes(folded(nameOf(item)));
}

export function positionOf(item: HclItem): HclPosition {
  return item.keys[0]?.position ?? item.value.position;
}

/** The items of a block, or of a list of objects. */
export function itemsOf(value: HclValue): readonly HclItem[] {
  if (value.kind === 'list') return value.items.flatMap(itemsOf);
  return value.kind === 'object' ? value.items : [];
}

/** Formats items as HCL. Settings come first, with their "=" aligned, and then the blocks. */
export function printItems(items: readonly HclItem[], indent = ''): readonly Line[] {
  const assigned = items.filter((item) => item.assigned);
  const width = Math.max(...assigned.map((item) => keysText(item).length));
  const line = (item: HclItem, text: string): Line => ({
    text: indent + text,
    from: positionOf(item) === GENERATED ? undefined : positionOf(item),
  });
  const lines = assigned.map((item) =>
    line(item, `${keysText(item).padEnd(width)} = ${valueText(item.value)}`),
  );
  for (const item of items.filter((one) => !one.assigned)) {
    const body = printItems(itemsOf(item.value), `${indent}  `);
    if (lines.length > 0) lines.push({ text: '' });
    if (body.length === 0) lines.push(line(item, `${keysText(item)} {}`));
    else lines.push(line(item, `${keysText(item)} {`), ...body, line(item, '}'));
  }
  return lines;
}

export function linesText(lines: readonly Line[]): string {
  return lines.map(({ text }) => `${text}\n`).join('');
}

function hclValue(value: Value): HclValue {
  if (typeof value === 'string') return { kind: 'string', value, position: GENERATED };
  if (typeof value === 'boolean') return { kind: 'bool', value, position: GENERATED };
  return { kind: 'list', items: value.map(hclValue), position: GENERATED };
}

function keysText({ keys }: HclItem): string {
  return keys.map(({ text }, at) => (at === 0 && /^[a-z_]\w*$/i.test(text) ? text : quoted(text))).join(' ');
}

function valueText(value: HclValue): string {
  switch (value.kind) {
    case 'string':
      return quoted(value.value);
    case 'number':
      return value.text;
    case 'bool':
      return String(value.value);
    case 'list':
      return `[${value.items.map(valueText).join(', ')}]`;
    case 'object':
      return `{ ${value.items.map((item) => `${keysText(item)}${item.assigned ? ' =' : ''} ${valueText(item.value)}`).join(', ')} }`;
  }
}

/** Quotes a string. HCL reads no escapes after a dollar sign and a brace, and Helm would evaluate what follows two braces. */
function quoted(text: string): string {
  return JSON.stringify(text).replace(/(?<=[${])\{/g, '\\u007b');
}
