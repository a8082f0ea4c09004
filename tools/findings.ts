/** A reporter in the process of a test file. It sends what the runner needs to file descriptor 3, as one JSON object a line. */
import { writeSync } from 'node:fs';
import type { TestEvent } from 'node:test/reporters';
import { inspect } from 'node:util';
import { FAILURE_EVENT } from './fail-process.ts';
import { cpuMsOf } from './processes.ts';

const RUNNER = 3;

export type Finding =
  /** `isSuite`: it counts as no test. `isOutermost`: no test or suite contains it. `file` has declared it. */
  | {
      readonly kind: 'passed';
      readonly name: string;
      readonly file: string | undefined;
      readonly isSuite: boolean;
      readonly isOutermost: boolean;
    }
  /** `isUnmet`: the machine lacks something that the test needs. */
  | { readonly kind: 'failed'; readonly name: string; readonly report: string; readonly isUnmet: boolean }
  /** Without it, the process has exited in the middle of its tests. */
  | { readonly kind: 'ended' }
  /** Of the process so far. It precedes the end, and each outermost test that has passed. */
  | { readonly kind: 'cpu'; readonly ms: number };

function send(finding: Finding): void {
  writeSync(RUNNER, `${JSON.stringify(finding)}\n`);
}

process.on(FAILURE_EVENT, (report: string) =>
  send({ kind: 'failed', name: 'the process', report, isUnmet: false }),
);

export default async function* findings(events: AsyncIterable<TestEvent>): AsyncGenerator<string> {
  const path: string[] = [];
  for await (const event of events) {
    if (event.type === 'test:start') path.splice(event.data.nesting, path.length, event.data.name);
    const finding = findingOf(event, path);
    if (finding?.kind === 'ended' || (finding?.kind === 'passed' && finding.isOutermost))
      send({ kind: 'cpu', ms: cpuMsOf(process.pid) });
    if (finding !== undefined) send(finding);
  }
  yield '';
}

/** `path` has the names of the tests and suites that have started, outermost first. */
function findingOf({ type, data }: TestEvent, path: readonly string[]): Finding | undefined {
  if (type === 'test:summary') return { kind: 'ended' };
  // Node reports an error outside of any test only in this way.
  if (type === 'test:diagnostic' && data.message.startsWith('Error: '))
    return { kind: 'failed', name: 'outside of any test', report: data.message, isUnmet: false };
  if (type !== 'test:pass' && type !== 'test:fail') return undefined;
  const name = [...path.slice(0, data.nesting), data.name].join(' › ');
  if (data.skip !== undefined || data.todo !== undefined)
    return { kind: 'failed', name, report: 'No test may be skipped or left for later.', isUnmet: false };
  if (type === 'test:pass') {
    const isSuite = data.details.type === 'suite';
    return { kind: 'passed', name, file: data.file, isSuite, isOutermost: data.nesting === 0 };
  }
  // Node wraps what a test threw in an error that has a `failureType`.
  const { error } = data.details;
  const failureType = 'failureType' in error ? error.failureType : undefined;
  if (failureType === 'subtestsFailed' || failureType === 'cancelledByParent') return undefined;
  const { cause } = error;
  const report = typeof cause === 'string' ? cause : inspect(cause ?? error);
  return { kind: 'failed', name, report, isUnmet: cause instanceof Error && cause.name === 'Needs' };
}
