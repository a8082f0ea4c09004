/**
 * Preserves line endings in a text area, which turns CRLF and CR into LF. These functions apply the text area's edits to the
 * original value. Pure.
 */

/** Returns `value` as a text area shows it. */
export function withLf(value: string): string {
  return value.replace(/\r\n?/g, '\n');
}

/** Replaces a range, whose positions are those of the text area. */
export function spliced(value: string, start: number, end: number, text: string): string {
  return value.slice(0, offsetIn(value, start)) + text + value.slice(offsetIn(value, end));
}

/** Returns the part of `value` between two positions of the text area. */
export function selected(value: string, start: number, end: number): string {
  return value.slice(offsetIn(value, start), offsetIn(value, end));
}

/**
 * Applies an edit of the text area to `value`, and keeps the line endings of the untouched parts. `shown` is the text area's
 * content after the edit. `caret` is where the edit ends, which locates it when neighbouring lines are equal.
 */
export function edited(value: string, shown: string, caret: number): string {
  if (!value.includes('\r')) return shown;
  const before = withLf(value);
  let tail = 0;
  while (tail < shown.length - caret && before.at(-1 - tail) === shown.at(-1 - tail)) tail++;
  let head = 0;
  while (head < Math.min(before.length, shown.length) - tail && before[head] === shown[head]) head++;
  const text = shown.slice(head, shown.length - tail);
  // Enter continues with the line ending that the value has.
  const ending = /\r\n?|\n/.exec(value)?.[0] ?? '\n';
  return spliced(value, head, before.length - tail, text === '\n' ? ending : text);
}

function offsetIn(value: string, position: number): number {
  let offset = 0;
  for (let at = 0; at < position; at++) offset += value.startsWith('\r\n', offset) ? 2 : 1;
  return offset;
}
