/** Waits for the output of a command. No wait outlasts a refusal of the token. */
import assert from 'node:assert/strict';
import type { CliResult } from '../../tools/cluster/cli.ts';
import { eventually } from '../../tools/cluster/eventually.ts';

const REFUSAL = /Code: 403\b|permission denied/;

/** What a command reports after a timeout, during an election, or while the replication link reconnects. */
const OUTAGES = [
  /Code: 50[234]\b|deadline exceeded|timed out|did not (?:respond|answer)/,
  /needs a link to|became unreachable|could not be queried|is not connected/,
  /the link to the primary is down|did not accept the switchover request/,
];

export function isOutage(output: string): boolean {
  const text = output.replace(/\s+/g, ' ');
  return !REFUSAL.test(text) && OUTAGES.some((outage) => outage.test(text));
}

/** Repeats an idempotent command until its result is the expected one. A refusal is final, because no slow host causes it. */
export function untilOutput(
  command: () => Promise<CliResult>,
  isExpected: (result: CliResult) => boolean,
): Promise<CliResult> {
  return eventually(async () => {
    const result = await command();
    if (!isExpected(result)) assert.doesNotMatch(result.stdout + result.stderr, REFUSAL);
    return result;
  }, isExpected);
}
