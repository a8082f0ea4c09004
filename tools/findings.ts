/** A reporter of the test runner: what the summary of a run needs, as one JSON object a line. */
import { resolve } from 'node:path';
import type { TestEvent } from 'node:test/reporters';
import { SHORT } from './campaign.ts';

const WHY_LENGTH_MAX = 500;

export type Finding =
  | { readonly kind: 'failed'; readonly file: string; readonly why: string }
  | { readonly kind: 'ended'; readonly file: string; readonly ms: number }
  | { readonly kind: 'short'; readonly line: string };

export default async function* findings(events: AsyncIterable<TestEvent>): AsyncGenerator<string> {
  for await (const event of events) {
    for (const finding of findingsOf(event)) yield `${JSON.stringify(finding)}\n`;
  }
}

function findingsOf({ type, data }: TestEvent): readonly Finding[] {
  if (type === 'test:fail' && data.file !== undefined) {
    const why = `${data.name}: ${data.details.error.message}`.replace(/\s+/g, ' ').slice(0, WHY_LENGTH_MAX);
    return [{ kind: 'failed', file: data.file, why }];
  }
  // The process of a file is reported as a test that is named after the file.
  if (type === 'test:complete' && data.file === resolve(data.name)) {
    return [{ kind: 'ended', file: data.file, ms: data.details.duration_ms }];
  }
  if (type !== 'test:stdout') return [];
  const lines = data.message.split('\n').filter((line) => line.startsWith(SHORT));
  return lines.map((line) => ({ kind: 'short', line }));
}
