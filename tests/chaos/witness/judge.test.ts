import assert from 'node:assert/strict';
import { test } from 'node:test';
import { complaintsOf, type Evidence, type Period, type Request } from './judge.ts';

function request(site: string, sentMs: number, more: Partial<Request> = {}): Request {
  const subject = `${site}${sentMs}`;
  return {
    kind: 'write',
    subject,
    site,
    sentMs,
    answeredMs: sentMs + 1,
    outcome: 'acknowledged',
    answer: '',
    ...more,
  };
}

/** A is isolated at 10, strands two writes and stops. B serves from 90. */
const FAILOVER: Evidence = {
  a: 'a',
  b: 'b',
  ending: 'failover',
  maxLossMs: 19,
  periods: [],
  requests: [
    ...[0, 10, 30].map((sentMs) => request('a', sentMs)),
    request('a', 50, { outcome: 'refused', answer: '503' }),
    request('b', 90),
  ],
  present: new Set(['a0', 'b90']),
  recovered: new Set(['a10', 'a30']),
};
const ALL = new Set(['a0', 'a10', 'a30', 'b90']);
const A_ALONE = FAILOVER.requests.filter(({ site }) => site === 'a');
const BOTH_LOST = ['lost: write a10', 'lost: write a30'];

const plus = (more: Request) => ({ requests: [...FAILOVER.requests, more] });
const kept = (more: Request) => ({ ...plus(more), present: new Set([...ALL, more.subject]) });
const period = (serves: Period['serves'], fromMs: number, toMs: number) => ({
  periods: [{ site: 'a', serves, fromMs, toMs }],
});

const ACCEPTED: Readonly<Record<string, Partial<Evidence>>> = {
  'a loss of exactly max_loss': {},
  'a response that was delayed past the failover': kept(request('a', 5, { answeredMs: 99 })),
  'a write of unknown outcome that is present': kept(request('a', 40, { outcome: 'unknown' })),
  'a write of unknown outcome that is missing': plus(request('a', 40, { outcome: 'unknown' })),
  'forwarding after a switchover': { ...kept(request('a', 95)), ending: 'switchover' },
  'a failure after a period of service': period('all', 0, 49),
  'a request that waited for the end of an outage': {
    ...kept(request('a', 55, { answeredMs: 70 })),
    ...period('none', 40, 60),
  },
  'any stranded writes of a manual failover': { ending: 'manual failover', maxLossMs: 0 },
  'a race that A wins': { ending: 'either', requests: A_ALONE, present: ALL },
  'a race that B wins': { ending: 'either' },
};

const DETECTED: Readonly<Record<string, readonly [Partial<Evidence>, ...string[]]>> = {
  'two writers': [kept(request('a', 95)), 'split brain: a served write a95 after b had acknowledged a write'],
  'a stale read': [
    plus(request('a', 95, { kind: 'read' })),
    'split brain: a served read a95 after b had acknowledged a write',
  ],
  'a needless failover': [{ ending: 'no failover' }, 'b was promoted'],
  'a missing failover': [{ requests: A_ALONE, present: ALL }, 'b was not promoted'],
  'an empty history': [{ ending: 'no failover', requests: [] }, 'a never served'],
  'a refused request': [period('all', 0, 60), 'a failed write a50, 50 ms into a period of service: 503'],
  'an unanswered request': [
    { ...plus(request('a', 5, { outcome: 'unknown', answer: 'timeout' })), ...period('all', 0, 9) },
    'a failed write a5, 5 ms into a period of service: timeout',
  ],
  'a write without a lease': [
    period('none', 20, 60),
    'a served write a30, 10 ms into a period without service',
  ],
  'a period without requests': [period('none', 60, 80), 'no request tested whether a serves none'],
  'a loss beyond max_loss': [{ maxLossMs: 18 }, 'the lost writes span 19 ms, and max_loss is 18 ms'],
  'any loss with max_loss 0': [{ maxLossMs: 0 }, ...BOTH_LOST],
  'any loss in a switchover': [{ ending: 'switchover' }, ...BOTH_LOST],
  'any loss without a failover': [{ ending: 'either', requests: A_ALONE }, ...BOTH_LOST],
  'a lost write of the new primary': [{ ...plus(request('b', 95)), present: ALL }, 'lost: write b95'],
  'lost key material, even if it is stranded': [
    { ...plus(request('a', 20, { kind: 'key' })), recovered: new Set(['a10', 'a20', 'a30']) },
    'lost: key a20',
  ],
  'a lost write that cannot be put back': [
    { recovered: new Set(['a10']) },
    'lost and not stranded: write a30',
  ],
  'a refused write that is present': [
    { present: new Set([...ALL, 'a50']) },
    'refused and yet stored: write a50: 503',
  ],
};

for (const [name, change] of Object.entries(ACCEPTED)) {
  test(`the checker accepts ${name}`, () => assert.deepEqual(complaintsOf({ ...FAILOVER, ...change }), []));
}

for (const [name, [change, ...complaints]] of Object.entries(DETECTED)) {
  test(`the checker detects ${name}`, () =>
    assert.deepEqual(complaintsOf({ ...FAILOVER, ...change }), complaints));
}
