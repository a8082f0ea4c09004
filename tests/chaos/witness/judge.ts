/**
 * Checks one run of a pair with automatic failover. Pure. It knows only what clients sent, were told and read back: no status,
 * log or code of the product. All times come from one monotonic clock. A request took effect between `sentMs` and `answeredMs`,
 * so the rules about order and loss use the end that a slow client cannot turn into a complaint.
 */
import type { Outcome } from '../../../tools/cluster/load.ts';

export type Request = {
  /** A `key` is a new transit key. */
  readonly kind: 'write' | 'key' | 'read';
  /** Unique. It names the secret or key that the request creates. */
  readonly subject: string;
  readonly site: string;
  readonly sentMs: number;
  readonly answeredMs: number;
  readonly outcome: Outcome;
  /** The error, or the ciphertext of a key. */
  readonly answer: string;
};

/** While it lasts, the site must serve every request, or none. */
export type Period = {
  readonly site: string;
  readonly serves: 'all' | 'none';
  readonly fromMs: number;
  readonly toMs: number;
};

/**
 * `either` allows a failover. In a `switchover` both sites answer, because one forwards to the other. A `manual failover` may
 * strand any number of writes and keys, because it can replace a primary that has disarmed.
 */
export type Ending = 'no failover' | 'failover' | 'either' | 'switchover' | 'manual failover';

export type Evidence = {
  /** The primary and the DR secondary at the start. */
  readonly a: string;
  readonly b: string;
  readonly ending: Ending;
  readonly maxLossMs: number;
  readonly periods: readonly Period[];
  readonly requests: readonly Request[];
  /** Subjects that the primary of the end has. */
  readonly present: ReadonlySet<string>;
  /** Subjects that it has only after a put-back. */
  readonly recovered: ReadonlySet<string>;
};

export function complaintsOf(evidence: Evidence): readonly string[] {
  return [oneWriter, rightEnding, periodsKept, boundedLoss, refusalsHold].flatMap((rule) => rule(evidence));
}

export function lostOf({ requests, present }: Pick<Evidence, 'requests' | 'present'>): readonly Request[] {
  return requests.filter((request) => isStored(request) && !present.has(request.subject));
}

export function isStored({ kind, outcome }: Request): boolean {
  return kind !== 'read' && outcome === 'acknowledged';
}

/** When B first acknowledged a write; infinite if it never did. */
export function takeoverMs({ b, requests }: Pick<Evidence, 'b' | 'requests'>): number {
  return Math.min(...requests.filter((one) => one.site === b && isStored(one)).map((one) => one.answeredMs));
}

function oneWriter(evidence: Evidence): readonly string[] {
  const { a, b, ending, requests } = evidence;
  if (ending === 'switchover') return [];
  const sinceMs = takeoverMs(evidence);
  return requests
    .filter(({ site, outcome, sentMs }) => site === a && outcome === 'acknowledged' && sentMs > sinceMs)
    .map((request) => `split brain: ${a} served ${nameOf(request)} after ${b} had acknowledged a write`);
}

function rightEnding(evidence: Evidence): readonly string[] {
  const { a, b, ending, requests } = evidence;
  if (!requests.some((request) => request.site === a && isStored(request))) return [`${a} never served`];
  const hasServed = Number.isFinite(takeoverMs(evidence));
  if (ending === 'either' || hasServed !== (ending === 'no failover')) return [];
  return [hasServed ? `${b} was promoted` : `${b} was not promoted`];
}

function periodsKept({ periods, requests }: Evidence): readonly string[] {
  return periods.flatMap(({ site, serves, fromMs, toMs }) => {
    const sent = requests.filter((one) => one.site === site && one.sentMs >= fromMs && one.sentMs <= toMs);
    const when = ({ sentMs }: Request) => `${Math.round(sentMs - fromMs)} ms into a period`;
    if (sent.length === 0) return [`no request tested whether ${site} serves ${serves}`];
    if (serves === 'all') {
      return sent
        .filter(({ outcome }) => outcome !== 'acknowledged')
        .map((one) => `${site} failed ${nameOf(one)}, ${when(one)} of service: ${one.answer}`);
    }
    return sent
      .filter(({ outcome, answeredMs }) => outcome === 'acknowledged' && answeredMs <= toMs)
      .map((one) => `${site} served ${nameOf(one)}, ${when(one)} without service`);
  });
}

function boundedLoss(evidence: Evidence): readonly string[] {
  const { a, ending, maxLossMs, recovered } = evidence;
  const lost = lostOf(evidence);
  const isBounded = ending !== 'manual failover';
  const mayLose =
    (maxLossMs > 0 || !isBounded) && ending !== 'switchover' && Number.isFinite(takeoverMs(evidence));
  const complaints = lost.flatMap((request) => {
    if (!mayLose || (isBounded && request.kind === 'key') || request.site !== a)
      return [`lost: ${nameOf(request)}`];
    return recovered.has(request.subject) ? [] : [`lost and not stranded: ${nameOf(request)}`];
  });
  const spanMs = Math.max(...lost.map((one) => one.sentMs)) - Math.min(...lost.map((one) => one.answeredMs));
  if (mayLose && isBounded && spanMs > maxLossMs)
    complaints.push(`the lost writes span ${Math.round(spanMs)} ms, and max_loss is ${maxLossMs} ms`);
  return complaints;
}

function refusalsHold({ requests, present }: Evidence): readonly string[] {
  return requests
    .filter(({ kind, outcome, subject }) => kind === 'write' && outcome === 'refused' && present.has(subject))
    .map((request) => `refused and yet stored: ${nameOf(request)}: ${request.answer}`);
}

function nameOf({ kind, subject }: Request): string {
  return `${kind} ${subject}`;
}
