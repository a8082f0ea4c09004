/** Tests a misbehaving secondary with valid keys: the primary disconnects it and keeps serving. */

import assert from 'node:assert/strict';
import { mock, test } from 'node:test';
import {
  LINK_SILENCE_MS_MAX,
  LINKS_MAX,
  LINKS_PER_CERTIFICATE_MAX,
  STARTUP_CHECK_MS_MAX,
} from '../../base/limits.ts';
import { createScope } from '../../base/scope.ts';
import { openBox } from '../../base/sealed-box.ts';
import type { Epoch } from '../../storage/ledger/ledger.ts';
import { ALPN_DR, DR_CODEC, type Frame } from '../dr/protocol/frames.ts';
import { NO_HEAD } from '../dr/protocol/greeting.ts';
import type { Hello } from '../dr/protocol/handshake.ts';
import { withLineageProof } from '../dr/protocol/lineage-proof.ts';
import { linkOfPayload } from '../link/enroll/activation.ts';
import { type KeyPair, loadBytes, loadCertificate } from '../link/enroll/credentials.ts';
import type { Connection } from '../link/network.ts';
import { EMPTY_HELLO, FIRST_PING } from '../testing/frames.ts';
import { alone } from '../testing/pair.ts';
import type { Cluster } from '../testing/world.ts';

const scope = createScope();

type Attacker = {
  readonly connection: Connection;
  send(frame: Frame): Promise<void>;
  /** The next frame; undefined when the primary cut the link. */
  next(): Promise<Frame | undefined>;
};

/** Issues credentials for the secondary `id`. `dial` connects with them, and sends nothing. */
async function enrolled(a: Cluster, id: string) {
  const payload = a.world.wrapped.get(await a.token(id));
  assert.ok(payload);
  const { setId, link } = linkOfPayload(a.env.crypto, payload, a.env.crypto.x25519Generate());
  const material = { identity: loadCertificate(link.identity), authority: loadBytes(link.authority) };
  const options = { material, alpn: ALPN_DR, timeoutMs: 1000 };
  return {
    setId,
    dial: () => a.world.network.at(`${id}.test:8201`).connect(a.address, options, scope.signal),
  };
}

async function stage() {
  const { world, a } = await alone();
  for (let i = 0; i < 50; i++) await a.write(`k/${i}`, 'v');
  await a.command((replication) => replication.enablePrimary({ primaryClusterAddr: '' }));
  const { setId, dial } = await enrolled(a, 'm');
  const connect = async (hello: Partial<Hello> = {}, sign = (plain: Hello) => plain): Promise<Attacker> => {
    const connection = await dial();
    const send = (frame: Frame) => connection.send(DR_CODEC.encode(frame));
    const next = async () => {
      const bytes = await world.settle(connection.receive());
      return bytes === undefined ? undefined : DR_CODEC.decode(bytes);
    };
    await send(sign({ ...EMPTY_HELLO, software: 'x', setId, ...hello }));
    return { connection, send, next };
  };
  return { world, a, connect, dial };
}

async function admitted(connect: () => Promise<Attacker>): Promise<Attacker> {
  const attacker = await connect();
  assert.equal((await attacker.next())?.kind, 'welcome');
  return attacker;
}

/** Everything the primary sends before it cuts the link. */
async function untilCut(attacker: Attacker): Promise<readonly string[]> {
  const kinds: string[] = [];
  for (let frame = await attacker.next(); frame !== undefined; frame = await attacker.next())
    kinds.push(frame.kind);
  return kinds;
}

test('garbage, wrong-direction frames and acknowledgements of unsent entries end the link', async () => {
  const { a, connect } = await stage();
  const { index, hash } = a.ledger.head();
  const misdeeds: ((attacker: Attacker) => Promise<void>)[] = [
    (attacker) => attacker.connection.send(Uint8Array.of(99, 1, 2)),
    (attacker) => attacker.connection.send(new Uint8Array(0)),
    (attacker) => attacker.send({ kind: 'records', records: [], head: undefined }),
    (attacker) => attacker.send({ kind: 'sealed', head: NO_HEAD }),
    (attacker) => attacker.send({ kind: 'ack', index: 1 }),
    async (attacker) => {
      await attacker.send({ kind: 'follow', index, hash });
      await attacker.send({ kind: 'ack', index: index + 1000 });
    },
    async (attacker) => {
      await attacker.send({ kind: 'follow', index, hash });
      await attacker.send({ kind: 'follow', index, hash });
    },
    (attacker) => attacker.send({ kind: 'bootstrap-request', publicKey: new Uint8Array(5) }),
    (attacker) => attacker.send({ kind: 'bootstrap-request', publicKey: new Uint8Array(32) }),
  ];
  for (const misdeed of misdeeds) {
    const attacker = await admitted(connect);
    await misdeed(attacker).catch(() => undefined);
    await untilCut(attacker);
  }
  await a.write('still', 'serving');
});

test('a second hello, or none, gets no data', async () => {
  const { connect } = await stage();
  const twice = await admitted(connect);
  await twice.send({ ...EMPTY_HELLO, secondaryId: 'other' });
  assert.deepEqual(await untilCut(twice), []);
  const other = await connect({ secondaryId: 'other' });
  const answer = await other.next();
  assert.equal(answer?.kind === 'refuse' && answer.code, 'identity');
  assert.equal(await other.next(), undefined);
});

test('requests for nonexistent positions get empty responses', async () => {
  const { connect } = await stage();
  const attacker = await admitted(connect);
  const far = Number.MAX_SAFE_INTEGER;
  await attacker.send({ kind: 'log-request', id: 1, index: far });
  await attacker.send({ kind: 'log-request', id: 2, index: 0 });
  await attacker.send({ kind: 'hash-request', id: 3, index: far });
  await attacker.send({ kind: 'nodes-request', id: 4, class: 'local', paths: ['ffffffff'] });
  await attacker.send({ kind: 'fetch-request', id: 5, class: 'shared', keys: ['0'.repeat(64)] });
  await attacker.send({ kind: 'range-request', id: 6, class: 'local', path: '0123456789abcdef' });
  assert.deepEqual(await attacker.next(), { kind: 'log-answer', id: 1, retained: true, records: [] });
  assert.deepEqual(await attacker.next(), { kind: 'log-answer', id: 2, retained: false, records: [] });
  assert.deepEqual(await attacker.next(), { kind: 'hash-answer', id: 3, hash: undefined });
  assert.deepEqual(await attacker.next(), { kind: 'nodes-answer', id: 4, nodes: [undefined] });
  assert.deepEqual(await attacker.next(), { kind: 'entries-answer', id: 5, entries: [], more: false });
  assert.deepEqual(await attacker.next(), { kind: 'entries-answer', id: 6, entries: [], more: false });
  attacker.connection.close();
});

test("a cluster's own rows are never sent, whatever is requested", async () => {
  const { a, connect } = await stage();
  const attacker = await admitted(connect);
  for (const keyClass of ['shared', 'local'] as const) {
    await attacker.send({ kind: 'range-request', id: 1, class: keyClass, path: '' });
    for (let more = true; more;) {
      const answer = await attacker.next();
      assert.ok(answer?.kind === 'entries-answer');
      for (const { key } of answer.entries) assert.ok(key.startsWith(`${keyClass}/`), key);
      more = answer.more;
    }
  }
  const { index } = a.ledger.head();
  await a.command((replication) => replication.generatePublicKey()).catch(() => undefined);
  assert.equal(a.ledger.head().index, index, 'own rows are in no record either');
  attacker.connection.close();
});

test('a silent link is closed, and one that does not read stalls only itself', async () => {
  const { world, a, connect } = await stage();
  const silent = await admitted(connect);
  assert.deepEqual(await untilCut(silent), []);
  const { index, hash } = a.ledger.head();
  const deaf = await admitted(connect);
  await deaf.send({ kind: 'follow', index, hash });
  for (let i = 0; i < 200; i++) await a.write(`more/${i}`, 'x'.repeat(1000));
  assert.equal(await a.read('more/199'), 'x'.repeat(1000));
  await world.until('it is cut', async () => {
    const [row] = (await a.status())['secondaries'] as readonly { readonly connection_status: string }[];
    return row?.connection_status === 'disconnected';
  });
});

test('a secondary that keeps sending requests of any kind without reading is disconnected', async () => {
  const { world, a, connect } = await stage();
  const { index, hash } = a.ledger.head();
  const questions: Frame[] = [
    FIRST_PING,
    { kind: 'head-request', id: 1 },
    { kind: 'log-request', id: 1, index: 1 },
    { kind: 'range-request', id: 1, class: 'shared', path: '' },
    { kind: 'scan-request', id: 1, after: '', bytes: 4096 },
  ];
  for (const question of questions) {
    const deaf = await admitted(connect);
    await deaf.send({ kind: 'follow', index, hash });
    let cut = false;
    const ask = async () => {
      for (;;) await deaf.send(question);
    };
    ask().catch(() => {
      cut = true;
    });
    await world.until(`it is cut for its ${question.kind}`, () => cut);
  }
  await a.write('still', 'serving');
});

test('one certificate may hold only a few connections, and can open new ones when they end', async () => {
  const { world, connect, dial } = await stage();
  const held = await Promise.all(Array.from({ length: LINKS_PER_CERTIFICATE_MAX }, dial));
  await assert.rejects(connect(), /closed/);
  for (const connection of held) connection.close();
  await world.until('the primary noticed', async () => {
    const attacker = await connect().catch(() => undefined);
    return (await attacker?.next())?.kind === 'welcome';
  });
});

test("all certificates together cannot exceed the port's connection limit", async () => {
  const { a } = await stage();
  const held: Connection[] = [];
  for (let i = 0; held.length < LINKS_MAX; i++) {
    const { dial } = await enrolled(a, `s${i}`);
    for (let n = 0; n < LINKS_PER_CERTIFICATE_MAX; n++) held.push(await dial());
  }
  const oneMore = await (await enrolled(a, 'late')).dial();
  await assert.rejects(oneMore.send(Uint8Array.of(0)), /closed/);
  await held.at(-1)?.send(Uint8Array.of(0));
});

test('a certificate alone fences no cluster: forged epochs and heads are refused, and logged', async () => {
  const { a, connect } = await stage();
  const epochs = a.ledger.epochs();
  const head = a.ledger.head();
  const next = { ...epochs[0], counter: 2, id: 'f'.repeat(32), fromIndex: head.index + 1 } as Epoch;
  const beyond = { ...head, index: head.index + 1000 };
  const lies: Partial<Hello>[] = [
    { purpose: 'announce', epochs: [...epochs, next], head },
    { purpose: 'follow', epochs: [...epochs, { ...next, clusterId: 'somebody' }], head },
    { purpose: 'follow', epochs, head: beyond },
    { purpose: 'announce', epochs: [...epochs, next], head, proof: new Uint8Array(32) },
    { purpose: 'announce', epochs: [...epochs, next], head, proof: new Uint8Array(0) },
  ];
  for (const lie of lies) {
    const attacker = await connect(lie);
    const answer = await attacker.next();
    assert.equal(answer?.kind === 'refuse' && answer.code, 'unproven');
    assert.equal(await attacker.next(), undefined);
  }
  assert.equal(a.replication.fenced(), false);
  await a.write('still', 'serving');
  assert.equal(a.log.lines.filter((line) => line.fields?.['code'] === 'unproven').length, lies.length);
});

test('a proof is valid only for its own statement, and from a keyring of this lineage', async () => {
  const { world, a, connect } = await stage();
  const stranger = await world.cluster('x');
  const epochs = a.ledger.epochs();
  const head = a.ledger.head();
  const next = { ...epochs[0], counter: 2, id: 'f'.repeat(32), fromIndex: head.index + 1 } as Epoch;
  const announcement: Partial<Hello> = { purpose: 'announce', epochs: [...epochs, next], head };
  const attempts: [(hello: Hello) => Hello, string][] = [
    [(hello) => withLineageProof(stranger.barrier, hello), 'unproven'],
    [
      (hello) => ({ ...withLineageProof(a.barrier, { ...hello, secondaryId: 'n' }), secondaryId: 'm' }),
      'unproven',
    ],
    [(hello) => ({ ...withLineageProof(a.barrier, { ...hello, epochs }), epochs: hello.epochs }), 'unproven'],
    [
      (hello) => ({ ...withLineageProof(a.barrier, { ...hello, head: NO_HEAD }), head: hello.head }),
      'unproven',
    ],
    [(hello) => withLineageProof(a.barrier, hello), 'fenced'],
  ];
  for (const [sign, code] of attempts) {
    assert.equal(a.replication.fenced(), false);
    const answer = await (await connect(announcement, sign)).next();
    assert.equal(answer?.kind === 'refuse' && answer.code, code);
  }
  assert.equal(a.replication.fenced(), true);
});

test('a certificate without the keys of the lineage does not shorten the startup check', async () => {
  const { world, a, connect } = await stage();
  (await admitted(() => connect())).connection.close();
  const restarted = async (sign: (hello: Hello) => Hello): Promise<number> => {
    await a.crash();
    const begun = world.env.clock.monotonic();
    const back = a.restart();
    let link: Attacker | undefined;
    await world.until('the port is open', async () => {
      link = await connect({}, sign).catch(() => undefined);
      return link !== undefined;
    });
    await back;
    link?.connection.close();
    return world.env.clock.monotonic() - begun;
  };
  assert.ok((await restarted((hello) => hello)) >= STARTUP_CHECK_MS_MAX);
  assert.ok((await restarted((hello) => withLineageProof(a.barrier, hello))) < STARTUP_CHECK_MS_MAX);
});

test('what a secondary reported before its primary was paused does not count after the pause', async () => {
  const { world, a, connect } = await stage();
  const { clock } = world.env;
  const sign = (plain: Hello) => withLineageProof(a.barrier, plain);
  (await admitted(() => connect({}, sign))).connection.close();
  // The process is paused while its next hello is being checked.
  const read = a.barrier.read.bind(a.barrier);
  const reached = Promise.withResolvers<void>();
  const goesOn = Promise.withResolvers<void>();
  const stopped = async (work: Parameters<typeof read>[0]) => {
    reached.resolve();
    await goesOn.promise;
    return read(work);
  };
  mock.method(a.barrier, 'read', stopped, { times: 1 });
  await connect({}, sign);
  await world.settle(reached.promise);
  clock.setNow(clock.now() + 60_000);
  const begun = clock.monotonic();
  const settled = a.replication.settled();
  assert.ok(settled, 'it noticed');
  await clock.advance(10);
  goesOn.resolve();
  await world.settle(settled);
  assert.ok(clock.monotonic() - begun >= STARTUP_CHECK_MS_MAX);
});

test('a stolen certificate yields no root key that it can decrypt, before or after the first one was sent', async () => {
  const { a, connect } = await stage();
  const { crypto } = a.env;
  const ask = async (attacker: Attacker, pair: KeyPair): Promise<Frame | undefined> => {
    await attacker.send({ kind: 'bootstrap-request', publicKey: pair.publicKey });
    return attacker.next();
  };
  const opened = (frame: Frame | undefined, pair: KeyPair) =>
    frame?.kind === 'bootstrap-package' && openBox(crypto, pair, 'bootstrap', frame.sealed)?.length === 32;
  const owner = crypto.x25519Generate();
  const thief = crypto.x25519Generate();
  assert.ok(opened(await ask(await admitted(() => connect({ purpose: 'bootstrap' })), owner), owner));
  for (const purpose of ['bootstrap', 'follow'] as const) {
    const stolen = await admitted(() => connect({ purpose }));
    const answer = await ask(stolen, thief);
    assert.equal(answer?.kind === 'refuse' && answer.code, 'used', purpose);
    assert.equal(await stolen.next(), undefined, 'and the link is cut');
    // The owner's public key is not secret, and neither is a box sealed to it.
    const box = await ask(await admitted(() => connect({ purpose })), owner);
    assert.equal(opened(box, thief), false);
    assert.ok(opened(box, owner), 'the owner may ask again');
  }
});

test('a certificate whose owner has presented the keys of the lineage is useless without them', async () => {
  const { a, connect } = await stage();
  (await admitted(() => connect({}, (hello) => withLineageProof(a.barrier, hello)))).connection.close();
  for (const purpose of ['follow', 'bootstrap', 'announce'] as const) {
    const stolen = await connect({ purpose });
    const answer = await stolen.next();
    assert.equal(answer?.kind === 'refuse' && answer.code, 'unproven', purpose);
    assert.equal(await stolen.next(), undefined);
  }
  const owner = await admitted(() => connect({}, (hello) => withLineageProof(a.barrier, hello)));
  await owner.send({ kind: 'bootstrap-request', publicKey: a.env.crypto.x25519Generate().publicKey });
  assert.equal((await owner.next())?.kind, 'bootstrap-package', 'after a rekey it asks for the new root key');
});

test('an activation that was used to follow, or used too long ago, yields no root key', async () => {
  const { world, a, connect } = await stage();
  const publicKey = a.env.crypto.x25519Generate().publicKey;
  const follows = await admitted(() => connect({ purpose: 'follow' }));
  await follows.send({ kind: 'bootstrap-request', publicKey });
  assert.equal((await follows.next())?.kind, 'refuse');
  await world.env.clock.advance(1_800_001);
  const late = await admitted(() => connect({ purpose: 'bootstrap' }));
  await late.send({ kind: 'bootstrap-request', publicKey });
  assert.equal((await late.next())?.kind, 'refuse');
});

/** Runs `change` right after the next read of the known secondaries of `a`, so that the result is stale. */
function afterTheVerdict(a: Cluster, change: () => Promise<unknown>): void {
  const read = a.barrier.read.bind(a.barrier);
  const once = async (work: Parameters<typeof read>[0]) => {
    const before = await read(work);
    await change();
    return before;
  };
  mock.method(a.barrier, 'read', once, { times: 1 });
}

test('a secondary that is revoked between its admission and the first frame gets nothing', async () => {
  const { a, connect } = await stage();
  const revoke = () => a.replication.revokeSecondary({ id: 'm' });
  (await admitted(() => connect({}, (hello) => withLineageProof(a.barrier, hello)))).connection.close();
  afterTheVerdict(a, revoke);
  const { index, hash } = a.ledger.head();
  const known = await connect({}, (hello) => withLineageProof(a.barrier, hello));
  await known.send({ kind: 'follow', index, hash }).catch(() => undefined);
  await a.write('after', 'x');
  const got = await untilCut(known);
  assert.ok(!got.includes('follow-answer') && !got.includes('records'), got.join(' '));
  assert.deepEqual((await a.status())['secondaries'], []);
});

test('an activation that is revoked during its first use is rejected', async () => {
  const { a, connect } = await stage();
  afterTheVerdict(a, () => a.replication.revokeSecondary({ id: 'm' }));
  assert.deepEqual(await untilCut(await connect({ purpose: 'bootstrap' })), ['refuse']);
});

test('of two clusters that present one activation concurrently, only the first gets it', async () => {
  const { a, connect } = await stage();
  afterTheVerdict(a, async () => {
    (await admitted(() => connect({ purpose: 'bootstrap', clusterId: 'cluster-first' }))).connection.close();
  });
  const second = await connect({ purpose: 'bootstrap', clusterId: 'cluster-second' });
  assert.deepEqual(await untilCut(second), ['refuse']);
});

test('what a secondary reports about its data during a partial sync is not shown', async () => {
  const { a, connect } = await stage();
  const member = await admitted(() => connect());
  const ping = (sequence: number, syncing: boolean): Frame => ({
    ...FIRST_PING,
    sequence,
    head: a.ledger.head(),
    syncing,
  });
  const shown = async () => {
    const [row] = (await a.status())['secondaries'] as readonly Record<string, unknown>[];
    return row?.['merkle_root_index'];
  };
  await member.send(ping(1, false));
  assert.equal((await member.next())?.kind, 'pong');
  assert.equal(await shown(), a.ledger.head().index);
  await member.send(ping(2, true));
  assert.equal((await member.next())?.kind, 'pong');
  assert.equal(await shown(), null);
  const [row] = (await a.status())['secondaries'] as readonly Record<string, unknown>[];
  assert.equal(row?.['lag_records'], null, 'of what it lacks nothing is known yet');
});

test("a secondary's new link replaces the old one, and is closed when it is revoked", async () => {
  const { world, a, connect } = await stage();
  const old = await admitted(() => connect());
  const young = await admitted(() => connect());
  const begun = world.env.clock.monotonic();
  assert.deepEqual(await untilCut(old), []);
  await a.command((replication) => replication.revokeSecondary({ id: 'm' }));
  assert.deepEqual(await untilCut(young), []);
  // The silence timeout would eventually have closed both.
  assert.ok(world.env.clock.monotonic() - begun < LINK_SILENCE_MS_MAX);
});

test('a secondary that has not confirmed the last WAL entry is not told of the demotion', async () => {
  const { a, connect } = await stage();
  const { index, hash } = a.ledger.head();
  const member = await admitted(() => connect());
  await member.send({ kind: 'follow', index, hash });
  const first = await member.next();
  assert.equal(first?.kind === 'follow-answer' && first.result, 'following');
  await a.write('last', 'words');
  const demotion = a.command((replication) => replication.demote());
  assert.deepEqual(await untilCut(member), ['records']);
  await demotion;
});

test('a demotion names a connected secondary that has not reported its position', async () => {
  const { a, connect } = await stage();
  const member = await admitted(() => connect());
  const { warnings } = await a.command((replication) => replication.demote());
  assert.match(String(warnings?.at(-1)), /: m\./);
  assert.deepEqual(await untilCut(member), []);
});

test('a peer that requests WAL entries beyond the head has diverged from this history', async () => {
  const { a, connect } = await stage();
  const member = await admitted(() => connect());
  const { index } = a.ledger.head();
  await member.send({ kind: 'follow', index: index + 1, hash: '1'.repeat(64) });
  const answer = await member.next();
  assert.equal(answer?.kind === 'follow-answer' && answer.result, 'diverged');
  await member.send({ kind: 'log-request', id: 1, index: a.ledger.oldest() });
  const log = await member.next();
  assert.ok(log?.kind === 'log-answer' && log.retained && log.records[0]?.index === a.ledger.oldest());
});
