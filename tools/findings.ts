/** A reporter of the test runner: what the summary of a run needs, as one JSON object a line. */

import { resolve } from 'node:path';
import type { TestEvent } from 'node:test/reporters';
import { SHORT } from './campaign.ts';
import { UNEXPECTED_EXIT } from './cluster/exit-watch.ts';
import { isRetryable } from './retryable.ts';

const HEAD_LENGTH = 350;
const TAIL_LENGTH = 550;

/** A `consequence` repeats another failure: the test has a failed subtest, or its parent has failed. */
export type Severity = 'retryable' | 'consequence' | 'final';

export type Finding =
  | { readonly kind: 'failed'; readonly file: string; readonly why: string; readonly severity: Severity }
  | { readonly kind: 'uncaught' }
  | { readonly kind: 'ended'; readonly file: string; readonly ms: number }
  | { readonly kind: 'short'; readonly line: string };

export default async function* findings(events: AsyncIterable<TestEvent>): AsyncGenerator<string> {
  for await (const event of events) {
    for (const finding of findingsOf(event)) yield `${JSON.stringify(finding)}\n`;
  }
}

/** The output of a failed command has its cause at the end. */
function abridged(why: string): string {
  if (why.length <= HEAD_LENGTH + TAIL_LENGTH) return why;
  return `${why.slice(0, HEAD_LENGTH)} … ${why.slice(-TAIL_LENGTH)}`;
}

function findingsOf({ type, data }: TestEvent): readonly Finding[] {
  if (type === 'test:fail') {
    const why = abridged(`${data.name}: ${data.details.error.message}`.replace(/\s+/g, ' '));
    return [{ kind: 'failed', file: data.file ?? data.name, why, severity: severityOf(data.details.error) }];
  }
  if (type === 'test:stderr' && data.message.includes(UNEXPECTED_EXIT)) {
    return [{ kind: 'failed', file: resolve(data.file), why: data.message.trim(), severity: 'final' }];
  }
  // Node reports an error outside of any test only in this way, if a test of the same file has failed too.
  if (type === 'test:diagnostic' && data.message.startsWith('Error: ')) return [{ kind: 'uncaught' }];
  // The process of a file is reported as a test that is named after the file.
  if (type === 'test:complete' && data.file === resolve(data.name)) {
    return [{ kind: 'ended', file: data.file, ms: data.details.duration_ms }];
  }
  if (type !== 'test:stdout') return [];
  const lines = data.message.split('\n').filter((line) => line.startsWith(SHORT));
  return lines.map((line) => ({ kind: 'short', line }));
}

/** Node wraps what a test threw in an error that has a `failureType`. */
function severityOf(error: Error): Severity {
  const type = 'failureType' in error ? error.failureType : undefined;
  if (type === 'subtestsFailed' || type === 'cancelledByParent') return 'consequence';
  return type === 'testTimeoutFailure' || isRetryable(error.cause) ? 'retryable' : 'final';
}
