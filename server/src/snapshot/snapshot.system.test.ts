import assert from 'node:assert/strict';
import { mkdtempDisposableSync, readdirSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { gunzipSync, gzipSync } from 'node:zlib';
import { text } from '@holdfast/core/base/bytes';
import { Refusal } from '@holdfast/core/base/refusal';
import { macOfChecksums } from '@holdfast/core/replication/dr/snapshot';
import type { Archive } from '@holdfast/core/storage/archive/archive';
import { readState } from '@holdfast/core/storage/archive/read';
import { createBarrier } from '@holdfast/core/storage/barrier/aes-gcm-barrier';
import { openLedger } from '@holdfast/core/storage/ledger/open';
import { readSealEntries } from '@holdfast/core/storage/seal/seal-entries';
import { quorumOf } from '@holdfast/core/storage/seal/sealed-root-key';
import { LAYOUTS, openStore } from '@holdfast/core/testing/stores';
import { systemEnv } from '../testing/system-env.ts';
import { inspectSnapshot } from './inspect.ts';
import { openSnapshot } from './open.ts';
import { packSnapshot } from './pack.ts';
import { TAR_BLOCK_BYTES } from './tar.ts';
import { SAMPLE_FILE, UNSEAL_KEY } from './testing/sample.ts';

const SAMPLE = readFileSync(SAMPLE_FILE);

async function* pieces(bytes: Uint8Array, size = 1000): AsyncGenerator<Uint8Array> {
  for (let at = 0; at < bytes.length; at += size) yield bytes.subarray(at, at + size);
}

async function collect(parts: AsyncIterable<Uint8Array>): Promise<Buffer> {
  const all: Uint8Array[] = [];
  for await (const part of parts) all.push(part);
  return Buffer.concat(all);
}

function archive(state: AsyncIterable<Uint8Array>): Archive {
  return {
    state,
    summary: () => ({ index: 7, term: 2 }),
    seal: (sums) => Buffer.concat([Buffer.from('sealed '), sums]),
  };
}

async function refusal(bytes: Uint8Array): Promise<string> {
  try {
    await openSnapshot(pieces(bytes), collect);
  } catch (error) {
    assert.ok(error instanceof Refusal && error.status === 400, String(error));
    return error.message;
  }
  throw new Error('it was taken');
}

for (const layout of LAYOUTS)
  test(`a snapshot that this format’s first version wrote opens with its unseal key (${layout})`, async () => {
    const env = systemEnv();
    const engine = await openStore(layout, env);
    const staged = await (await openLedger(engine, await engine.acquire(), env)).stage();
    const { sha256 } = env.crypto;
    const opened = await openSnapshot(pieces(SAMPLE), (state) => readState(staged, sha256, state));
    assert.deepEqual([opened.meta.Index, opened.taken.head.index], [208, 208]);
    assert.deepEqual(
      opened.taken.own.map(({ key }) => key.replace(/[0-9a-f]{6,}$/, '…')),
      ['own/core/cluster', 'own/replication/dr/role', 'own/replication/dr/secondaries/…'],
    );
    const barrier = createBarrier(staged, env);
    const entries = await readSealEntries(staged);
    const rootKey =
      entries && quorumOf(env, entries.sealedRootKey, [Buffer.from(UNSEAL_KEY, 'base64')])?.rootKey;
    assert.ok(rootKey !== undefined);
    await barrier.unseal(rootKey);
    assert.deepEqual(Buffer.from(macOfChecksums(barrier, opened.sums)), Buffer.from(opened.sealedSums));
    const secrets = await barrier.read(async (tx) => {
      const keys = await tx.scan('shared/logical/', 100);
      return Promise.all(keys.filter((key) => key.endsWith('/hello')).map((key) => tx.get(key)));
    });
    assert.match(text(secrets[0] ?? new Uint8Array()), /world/);
  });

test('a snapshot is a tar archive with checksums, and unpacks to its input', async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'holdfast-snapshot-'));
  for (const size of [0, 1, 511, 512, 300_000]) {
    const state = Buffer.alloc(size, 'state');
    const packed = await packSnapshot(archive(pieces(state)), folder.path);
    assert.deepEqual(readdirSync(folder.path), [], 'a crash would leave nothing behind');
    const file = await collect(packed.bytes);
    assert.equal(file.length, packed.length);
    assert.equal(gunzipSync(file).length % TAR_BLOCK_BYTES, 0);
    const { taken, meta, sums, sealedSums } = await openSnapshot(pieces(file), collect);
    assert.deepEqual(taken, state);
    assert.deepEqual([meta.Index, meta.Term, meta.Size], [7, 2, size]);
    assert.equal(String(sealedSums), `sealed ${String(sums)}`);
  }
});

test('a file that is truncated anywhere is refused as such', async () => {
  for (let length = 1; length < SAMPLE.length; length += 97) {
    assert.match(await refusal(SAMPLE.subarray(0, length)), /truncated/, `${length} bytes`);
  }
  assert.match(await refusal(SAMPLE.subarray(0, SAMPLE.length - 1)), /truncated/);
});

test('a file that was changed anywhere is refused', async () => {
  for (let at = 20; at < SAMPLE.length; at += 97) {
    const changed = Buffer.from(SAMPLE);
    changed[at] = (changed[at] ?? 0) ^ 0x10;
    assert.match(await refusal(changed), /damaged|truncated|not a snapshot/, `byte ${at}`);
  }
  // Recompressed, so that gzip finds nothing wrong.
  const tar = gunzipSync(SAMPLE);
  const at = tar.indexOf('holdfast/begin');
  tar[at + 200] = (tar[at + 200] ?? 0) ^ 0x01;
  assert.match(await refusal(gzipSync(tar)), /state.bin does not match its checksum/);
});

test('other files are no snapshots', async () => {
  assert.match(await refusal(Buffer.from('hello')), /not a snapshot/);
  assert.match(await refusal(new Uint8Array(0)), /empty/);
  assert.match(await refusal(gzipSync('hello')), /truncated|not a snapshot/);
  assert.match(await refusal(gzipSync(Buffer.alloc(4096, 'x'))), /not a snapshot/);
  assert.match(await refusal(gzipSync(Buffer.alloc(4096))), /not a snapshot/);
});

test('a state that cannot be read to its end leaves no file and gives its own reason', async () => {
  const failing = async function* () {
    yield Buffer.from('begin');
    throw new Refusal(503, 'the data is being replaced');
  };
  await assert.rejects(packSnapshot(archive(failing()), undefined), /being replaced/);
});

test('an inspection counts what is inside', async () => {
  const names: string[] = [];
  const meta = await inspectSnapshot(pieces(SAMPLE), (name) => names.push(name));
  assert.equal(meta.ID, 'holdfast-snapshot');
  assert.deepEqual([names.at(0), names.at(-1)], ['holdfast/begin', 'holdfast/end']);
  assert.ok(names.includes('shared/core/keyring'));
});
