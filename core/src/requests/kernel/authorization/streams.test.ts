import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Json } from '../../../model/logical/request.ts';
import { testRequest } from '../../../model/logical/testing/request.ts';
import { fileOf, snapshotOf } from '../../../replication/testing/snapshot.ts';
import type { ArchiveFile } from '../../../storage/archive/archive.ts';
import { eventPolicy, subscribe } from '../../../testing/events.ts';
import { RecoveryWorld } from '../../../testing/recovery.ts';
import { logInWith, tokenOf } from '../../../testing/tokens.ts';

const POLICY = `${eventPolicy(['kv/*'])}
path "sys/monitor" { capabilities = ["read"] }
path "sys/storage/raft/*" { capabilities = ["update"] }
path "auth/token/create" { capabilities = ["update"] }`;

/** A child of a login, with a subscription, a log stream, and two uploads that wait for their last byte. */
async function openStreams(fields: Json = {}) {
  const { world, a } = await RecoveryWorld.with({ kv: 'kv', 'auth/approle': 'approle' });
  const { clock } = world.env;
  await a.write('sys/policy/app', { policy: POLICY });
  const { token: parent, entity } = await logInWith(a, 'app');
  const token = await tokenOf(a, fields, parent);
  const file = fileOf(await world.settle(snapshotOf(a.vault.core)));
  await a.write('kv/later', { value: 1 });

  const events = await subscribe(a.vault, clock, 'kv*', { token });
  const { feed } = await a.vault.handle(testRequest({ operation: 'read', path: 'sys/monitor', token }));
  assert.ok(feed);
  const log = { hasEnded: false };
  feed(
    () => undefined,
    () => {
      log.hasEnded = true;
    },
  );
  const uploads: (() => Promise<number>)[] = [];
  for (const name of ['snapshot-load', 'snapshot']) {
    const [begun, rest] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
    const upload: ArchiveFile = {
      read(take) {
        begun.resolve();
        return rest.promise.then(() => file.read(take));
      },
    };
    const path = `sys/storage/raft/${name}`;
    const answer = a.vault.handle(testRequest({ operation: 'update', path, token, upload }));
    await world.settle(begun.promise);
    uploads.push(async () => {
      rest.resolve();
      return (await world.settle(answer)).status;
    });
  }
  const outcome = async () => {
    await clock.advance(1000);
    const seen = { events: events.ending?.kind, hasLogEnded: log.hasEnded, uploads: [] as number[] };
    for (const finish of uploads) seen.uploads.push(await finish());
    return { ...seen, isRestored: (await a.send('read', 'kv/later')).status === 404 };
  };
  return { world, a, clock, token, parent, entity, outcome };
}

type Loss = readonly [Json, (streams: Awaited<ReturnType<typeof openStreams>>) => Promise<unknown>];

const BATCH = { type: 'batch' };
/** The restore takes the last one. */
const FOUR_USES = { num_uses: 4 };
const revokeParent: Loss[1] = ({ a, parent }) => a.write('auth/token/revoke', { token: parent });

const LOSSES: Readonly<Record<string, Loss>> = {
  'is revoked': [{}, ({ a, token }) => a.write('auth/token/revoke', { token })],
  'is revoked by prefix': [{}, ({ a }) => a.write('sys/leases/revoke-prefix/auth/approle')],
  'is revoked by a rotation': [
    BATCH,
    ({ world, a }) => world.settle(a.write('sys/rotate/root', { revoke_batch_tokens: true })),
  ],
  expires: [{ ttl: 5 }, ({ clock }) => clock.advance(5000)],
  'expires after its last use': [{ ...FOUR_USES, ttl: 5 }, ({ clock }) => clock.advance(5000)],
  'loses its parent': [BATCH, revokeParent],
  'loses its parent after its last use': [FOUR_USES, revokeParent],
  'loses its policy': [{}, ({ a }) => a.send('delete', 'sys/policy/app')],
  'loses its auth method': [{}, ({ world, a }) => world.settle(a.send('delete', 'sys/auth/approle'))],
  'loses its entity': [{}, ({ a, entity }) => a.write(`identity/entity/id/${entity}`, { disabled: true })],
};

for (const [name, [fields, lose]] of Object.entries(LOSSES))
  test(`every stream ends when its token ${name}`, async () => {
    const streams = await openStreams(fields);
    await lose(streams);
    assert.deepEqual(await streams.outcome(), {
      events: 'denied',
      hasLogEnded: true,
      uploads: [403, 403],
      isRestored: false,
    });
  });

test('the streams of a valid token go on, and checking them spends no use', async () => {
  const { outcome } = await openStreams({ num_uses: 5 });
  assert.deepEqual(await outcome(), {
    events: undefined,
    hasLogEnded: false,
    uploads: [200, 204],
    isRestored: true,
  });
});

test('the last use of a token is enough for a restore', async () => {
  const { outcome } = await openStreams(FOUR_USES);
  assert.equal((await outcome()).isRestored, true);
});
