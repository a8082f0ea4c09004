/** The initial sync by files, between real servers with LevelDB. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { FRAME_BYTES_MAX } from '../../core/src/base/limits.ts';
import { createScope } from '../../core/src/base/scope.ts';
import { dialPrimary } from '../../core/src/replication/dr/protocol/dial.ts';
import type { Frame } from '../../core/src/replication/dr/protocol/frames.ts';
import { helloOf } from '../../core/src/replication/dr/protocol/greeting.ts';
import { linkOfPayload } from '../../core/src/replication/link/enroll/activation.ts';
import { BulkLane, isLaneFrame } from '../../core/src/replication/link/frames/bulk-lane.ts';
import { expectFrame } from '../../core/src/replication/link/frames/channel.ts';
import { PIECE_BYTES_MAX } from '../../core/src/storage/ledger/copy/by-files.ts';
import { STORE_FORMAT } from '../../core/src/storage/ledger/folder/checked-file.ts';
import { clusterPort } from '../../server/src/cluster/port.ts';
import { tlsNetwork } from '../../server/src/cluster/tls-network.ts';
import { systemEnv } from '../../server/src/testing/system-env.ts';
import { activate, type Site, startSite } from '../../tools/cluster/builder.ts';
import { until } from '../../tools/cluster/node.ts';
import { settled } from '../../tools/cluster/settled.ts';

const SECRETS = 40;
const ANSWER_MS = 60_000;

function exportedFiles({ node }: Site): readonly string[] {
  const folder = join(node.dataFolder, 'generations/exports');
  return existsSync(folder) ? readdirSync(folder) : [];
}

/** Enrols with `a` as a secondary does, and returns every byte that a file copy receives. */
async function trafficOf(a: Site): Promise<Buffer> {
  const env = systemEnv('listener');
  const token = await a.activationToken('listener');
  const { data } = await a.must('POST', 'sys/wrapping/unwrap', {}, { token });
  const { setId, link } = linkOfPayload(env.crypto, data, env.crypto.x25519Generate());
  const self = {
    setId,
    clusterId: 'listener',
    instanceId: 'i',
    software: '',
    apiAddress: '',
    clusterAddresses: [],
  };
  const hello = helloOf(env, self, link.secondaryId, 'follow', undefined);
  const { signal } = createScope();
  const { channel } = await dialPrimary(env, tlsNetwork(clusterPort([], env.log)), link, hello, signal);
  const lane = new BulkLane<Frame>(env, channel, FRAME_BYTES_MAX, signal);
  const receive = async (): Promise<Frame | undefined> => {
    const read = await channel.receiveWithin(ANSWER_MS);
    const frame = read && lane.take(read);
    return frame && isLaneFrame(frame) ? receive() : frame;
  };
  await channel.send({ kind: 'checkpoint-request', id: 1, format: STORE_FORMAT });
  const { checkpoint } = expectFrame(await receive(), 'checkpoint-answer');
  const received: Uint8Array[] = [Buffer.from(JSON.stringify(checkpoint))];
  do {
    await channel.send({ kind: 'piece-request', id: 2, bytes: PIECE_BYTES_MAX });
    received.push(expectFrame(await receive(), 'piece-answer').piece);
  } while (received.at(-1)?.length !== 0);
  channel.close();
  return Buffer.concat(received);
}

test('a secondary copies files under writes, verifies them, and takes over; no own entry is sent', async (t) => {
  const extraConfig = 'replication { sync_bytes_per_second = "1MiB" }';
  const [a, b] = await Promise.all([startSite(t, 'a'), startSite(t, 'b', { extraConfig })]);
  await a.mountSecrets();
  const large = randomBytes(20_000).toString('hex');
  for (let n = 0; n < SECRETS; n++) await a.put(`k${n}`, large);
  // Leaves overwritten and deleted own entries, in the WAL and in LevelDB's files.
  await a.activationToken('revoked');
  await a.restart();
  await a.must('POST', 'sys/replication/dr/primary/revoke-secondary', { id: 'revoked' });

  const traffic = await trafficOf(a);
  const generation = join(a.node.dataFolder, 'generations/1');
  const wal = readdirSync(generation).filter((name) => name.startsWith('wal-'));
  assert.ok(wal.some((name) => readFileSync(join(generation, name)).includes('own/replication/')));
  assert.ok(traffic.includes('shared/core/') && traffic.length > SECRETS * large.length);
  for (const part of ['own/core', 'own/replication', 'revoked'])
    assert.equal(traffic.includes(part), false, part);

  await activate(a, b, await a.activationToken('b'));
  b.useKeysOf(a);
  await until('files are being copied', async () => (await b.drStatus()).sync_total_bytes > 0);
  await a.put('k0', 'changed');
  await settled(a, b);
  assert.notEqual((await b.drStatus()).last_corruption_check_epoch, '-62135596800');
  await until('the links are deleted', async () => exportedFiles(a).length === 0);

  await a.node.stop('SIGKILL');
  await b.restart('SIGKILL');
  await b.promote();
  assert.deepEqual([await b.get('k0'), await b.get(`k${SECRETS - 1}`)], ['changed', large]);
});
