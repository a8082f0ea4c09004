/**
 * Compares the responses that clients got with the data that clusters hold. A check returns complaints, one sentence each; none
 * means that it passed.
 */

import type { Answer, AnyJson } from '../../tools/cluster/api.ts';
import type { Site } from '../../tools/cluster/builder.ts';
import { inParallel } from '../../tools/cluster/load.ts';
import { until } from '../../tools/cluster/node.ts';
import { settled } from '../../tools/cluster/settled.ts';
import type { Event, History } from './history.ts';
import type { Tally } from './tally.ts';
import { type Wire, wireTo } from './wire.ts';

const PARALLEL = 16;
const SHOWN_MAX = 5;

/** A site to read back from. */
export type ReadTarget = {
  readonly rootToken: string;
  readonly node: { readonly address: string; readonly tls: { readonly caFile: string } };
};

/** Which of a history's writes and tokens a site holds. */
export type Holdings = {
  /** Paths of acknowledged puts that are not there. */
  readonly missing: readonly string[];
  /** Paths of all puts, acknowledged or not, that are there. */
  readonly present: readonly string[];
  /** Tokens that were acknowledged, not revoked, and are not valid there. */
  readonly deadTokens: readonly string[];
  /** Tokens whose revocation was acknowledged and which are valid there. */
  readonly revivedTokens: readonly string[];
};

/** The error of a failed check. */
export class Broken extends Error {
  override readonly name = 'Broken';
  /** The number of failed assertions. */
  readonly complaints: number;

  constructor(message: string, complaints = 1) {
    super(message);
    this.complaints = complaints;
  }
}

/** Throws Broken with the first complaints, if there are any. */
export function assertNoComplaints(complaints: readonly string[]): void {
  if (complaints.length === 0) return;
  const shown = complaints.slice(0, SHOWN_MAX).join('; ');
  throw new Broken(
    complaints.length > SHOWN_MAX ? `${shown}; and ${complaints.length - SHOWN_MAX} more` : shown,
    complaints.length,
  );
}

/**
 * Sends a request, and retries on 503. A node can lose its lease on a busy machine, and that response says nothing about the
 * data.
 */
export function settledAnswer(wire: Wire, ...call: Parameters<Wire['call']>): Promise<Answer> {
  return until(`an answer to ${call[1]}`, async () => {
    const answer = await wire.call(...call);
    return !(answer.status === 503 && /try again|not active/.test(answer.text)) && answer;
  });
}

/**
 * Reads back every event of `events` on `site`, which must be an active cluster. Throws Broken for a value that
 * nobody wrote.
 */
export async function holdingsOf(site: ReadTarget, events: readonly Event[]): Promise<Holdings> {
  const wire = wireTo(site.node);
  const read = (path: string, token: string) => settledAnswer(wire, 'GET', path, token);
  const missing: string[] = [];
  const present: string[] = [];
  const deadTokens: string[] = [];
  const revivedTokens: string[] = [];
  const wrong: string[] = [];
  const revocations = new Map<string, Event>();
  for (const event of events) if (event.kind === 'revoke') revocations.set(event.subject, event);
  try {
    await inParallel(events, PARALLEL, async (event) => {
      if (event.kind === 'put') {
        const answer = await read(`secret/data/${event.subject}`, site.rootToken);
        if (answer.status === 200) {
          present.push(event.subject);
          if (answer.json.data.data.value !== event.value) wrong.push(`${event.subject} has another value`);
        } else if (answer.status !== 404)
          wrong.push(`${event.subject}: ${answer.status} ${answer.text.slice(0, 200)}`);
        else if (event.outcome === 'acknowledged') missing.push(event.subject);
      } else if (event.kind === 'token' && event.outcome === 'acknowledged') {
        const revocation = revocations.get(event.subject);
        const answer = await read('auth/token/lookup-self', event.subject);
        const valid = answer.status === 200;
        if (!valid && answer.status !== 403) wrong.push(`token lookup: ${answer.status}`);
        if (revocation === undefined && !valid) deadTokens.push(event.subject);
        if (revocation?.outcome === 'acknowledged' && valid) revivedTokens.push(event.subject);
      }
    });
  } finally {
    wire.close();
  }
  assertNoComplaints(wrong);
  return { missing, present, deadTokens, revivedTokens };
}

/** Checks that every acknowledged write is on `site`, and no refused one is. Returns the number of acknowledgements. */
export async function checkNothingLost(
  world: { readonly tally: Tally },
  site: ReadTarget,
  history: History,
): Promise<number> {
  const held = await holdingsOf(site, history.events);
  const refused = new Set(history.of('put', 'refused').map((event) => event.subject));
  assertNoComplaints([
    ...held.missing.map((path) => `lost: ${path}`),
    ...held.present.filter((path) => refused.has(path)).map((path) => `refused and yet done: ${path}`),
    ...held.deadTokens.map(() => 'a token is lost'),
    ...held.revivedTokens.map(() => 'a revoked token is valid again'),
  ]);
  world.tally.looked(history, history.events.length);
  return history.count('acknowledged');
}

/**
 * Checks that both clusters hold every acknowledged write: first the primary, whose Merkle root must match its DR secondary's,
 * then the secondary after the primary is stopped and it is promoted. `primary` is unusable afterwards.
 */
export async function checkBoth(
  world: { readonly tally: Tally },
  primary: Site,
  standby: Site,
  history: History,
): Promise<void> {
  await checkNothingLost(world, primary, history);
  await checkEqual(world, primary, standby);
  await primary.node.stop('SIGKILL');
  await standby.promote();
  await checkNothingLost(world, standby, history);
}

export type StrandedReport = {
  readonly id: string;
  readonly first: number;
  readonly last: number;
  readonly records: number;
  readonly complete: boolean;
  readonly changes: readonly { readonly index: number; readonly key: string; readonly action: string }[];
};

/**
 * The stranded sets that `site` keeps, or only the one up to index `last`, with all their changes; on a secondary by
 * a DR operation token.
 */
export async function strandedSetsOf(site: Site, last?: number): Promise<readonly StrandedReport[]> {
  const secondary = (await site.drStatus()).mode === 'secondary';
  const base = secondary ? 'sys/replication/dr/secondary/stranded' : 'sys/replication/dr/stranded';
  const token = secondary ? await site.operationToken() : site.rootToken;
  const ask = (path: string): Promise<AnyJson> => site.read(path, token);
  const reports: StrandedReport[] = [];
  for (const set of (await ask(base)).sets) {
    if (last !== undefined && set.last_index !== last) continue;
    const changes: StrandedReport['changes'][number][] = [];
    for (let from: number | null = 0; from !== null;) {
      const page: AnyJson = await ask(`${base}/${set.id}?from=${from}&limit=1000`);
      changes.push(...page.changes);
      from = page.next_index;
    }
    reports.push({
      id: set.id,
      first: set.first_index,
      last: set.last_index,
      records: set.records,
      complete: set.complete,
      changes,
    });
  }
  return reports;
}

/** Paths of the KV mount whose versions a stranded set holds, below the load called `name`. */
export function strandedPaths(set: StrandedReport, name: string): readonly string[] {
  const paths = set.changes.flatMap((change) => {
    const found = /\/versions\/(.+)\/\d+$/.exec(change.key);
    return change.action === 'put' && found?.[1] !== undefined ? [found[1]] : [];
  });
  return paths.filter((path) => path.startsWith(`${name}/`));
}

export type Failover = {
  /** `last_promotion` of the new primary. */
  readonly promotion: AnyJson;
  /** Head of the old primary's WAL when it was demoted, before it rejoined. */
  readonly oldHead: number;
  /** The set that the old primary keeps up to that head. */
  readonly stranded: StrandedReport | undefined;
};

/** Checks the bounds of the stranded set: it must hold every WAL entry after the fork, and nothing else. */
function boundComplaints({ promotion, oldHead, stranded }: Failover): readonly string[] {
  const fork: number = promotion.last_index;
  const lostRecords = Math.max(0, oldHead - fork);
  const complaints: string[] = [];
  if (promotion.known_lost_records > lostRecords) {
    complaints.push(
      `the promotion reported ${promotion.known_lost_records} lost, the truth is ${lostRecords}`,
    );
  }
  if (lostRecords === 0) {
    return stranded === undefined ? complaints : [...complaints, 'a stranded set although nothing was lost'];
  }
  if (stranded === undefined)
    return [...complaints, `${lostRecords} records were lost without a stranded set`];
  if (!stranded.complete) complaints.push('the stranded set is not complete');
  if (stranded.first !== fork + 1 || stranded.last !== oldHead || stranded.records !== lostRecords) {
    complaints.push(
      `stranded ${stranded.first}..${stranded.last} (${stranded.records}), the truth is ${fork + 1}..${oldHead}`,
    );
  }
  const told = new Set(stranded.changes.map((change) => change.index));
  for (let index = fork + 1; index <= oldHead; index++) {
    if (!told.delete(index)) complaints.push(`the stranded set does not tell what record ${index} was`);
  }
  for (const index of told) complaints.push(`the stranded set tells of record ${index}, which was not lost`);
  return complaints;
}

/**
 * Checks that a failover reports its loss exactly (R13). The stranded set must hold the WAL entries from the promotion point to
 * the old head, every acknowledged write that the new primary lacks, and nothing that the new primary has. Returns the number of
 * lost acknowledged writes.
 */
export async function checkExactLoss(
  world: { readonly tally: Tally },
  site: ReadTarget,
  history: History,
  name: string,
  failover: Failover,
): Promise<number> {
  const { promotion, stranded } = failover;
  const events = history.events.filter(
    (event) => event.kind !== 'put' || event.subject.startsWith(`${name}/`),
  );
  const held = await holdingsOf(site, events);
  const complaints: string[] = [...boundComplaints(failover)];
  const listed = new Set(stranded === undefined ? [] : strandedPaths(stranded, name));
  const present = new Set(held.present);
  for (const path of held.missing) if (!listed.has(path)) complaints.push(`lost and not listed: ${path}`);
  for (const path of listed) if (present.has(path)) complaints.push(`listed and not lost: ${path}`);
  const asked = new Set(events.filter((event) => event.kind === 'put').map((event) => event.subject));
  for (const path of listed) if (!asked.has(path)) complaints.push(`listed, and nobody wrote it: ${path}`);
  complaints.push(...prefixComplaints(events, held, promotion.last_index));
  const lost = held.missing.length + held.deadTokens.length + held.revivedTokens.length;
  // Each of them was a separate WAL entry.
  const records = stranded?.records ?? 0;
  if (lost > records) complaints.push(`${lost} acknowledgements are lost, ${records} records are listed`);
  assertNoComplaints(complaints);
  world.tally.looked(history, events.length);
  world.tally.lost += lost;
  world.tally.stranded += stranded?.changes.length ?? 0;
  return lost;
}

/** Checks that an acknowledged write with a known index is present exactly if that index is (R3, R21). */
function prefixComplaints(events: readonly Event[], held: Holdings, fork: number): readonly string[] {
  const gone = new Set([...held.missing, ...held.deadTokens]);
  const revived = new Set(held.revivedTokens);
  const complaints: string[] = [];
  for (const event of events) {
    if (event.outcome !== 'acknowledged' || event.upTo === undefined || event.after === undefined) continue;
    const lost = event.kind === 'revoke' ? revived.has(event.subject) : gone.has(event.subject);
    if (lost && event.upTo <= fork) complaints.push(`${event.kind} at ${event.upTo} is lost behind ${fork}`);
    if (event.kind === 'put' && !lost && event.after >= fork) {
      complaints.push(`${event.kind} after ${event.after} is there, beyond ${fork}`);
    }
  }
  return complaints;
}

/** Checks that both sides reach the same Merkle root, each computed from its own data. */
export async function checkEqual(world: { readonly tally: Tally }, a: Site, b: Site): Promise<void> {
  await settled(a, b);
  world.tally.comparisons += 1;
}
