/** Opens the data of a genuine source in this process, without converting it. */
import assert from 'node:assert/strict';
import { createReadStream } from 'node:fs';
import type { TestContext } from 'node:test';
import { type Bytes, sameValue } from '@holdfast/core/base/bytes';
import { openSource, type SourceKeys } from '@holdfast/core/convert/source/open';
import type { OpenSource } from '@holdfast/core/convert/source/open-source';
import { receiveSnapshot, type SourceSnapshot } from '@holdfast/core/convert/source/snapshot';
import { memoryFile } from '@holdfast/core/convert/source/testing/vault';
import { combine } from '@holdfast/core/storage/seal/shamir/split';
import { openSeal } from '@holdfast/server/seal/testing/open-seal';
import { archiveFile } from '@holdfast/server/snapshot/open';
import { systemEnv } from '../../../server/src/testing/system-env.ts';
import type { Site } from '../../../tools/cluster/builder.ts';
import { saveSnapshot } from './source.ts';

const env = systemEnv();

export function keyOf(shares: readonly string[], encoding: BufferEncoding = 'base64'): Bytes {
  return combine(shares.map((share) => Buffer.from(share, encoding))) ?? assert.fail('no key');
}

export function received(file: AsyncIterable<Bytes>): Promise<SourceSnapshot> {
  return receiveSnapshot({ env, edge: { scratchFile: memoryFile } }, archiveFile(file));
}

export async function snapshotOf(source: Site): Promise<SourceSnapshot> {
  return received(createReadStream(await saveSnapshot(source)));
}

/** Fails unless every entry decrypts. */
export async function opened(snapshot: SourceSnapshot, keys: SourceKeys): Promise<OpenSource> {
  const source = await openSource(env, snapshot, keys);
  assert.ok(Array.from(source.scan(''), ({ value }) => value()).length > 10);
  return source;
}

export async function opensWithSeal(
  t: TestContext,
  source: Site,
  seal: string,
  keys: SourceKeys = {},
): Promise<OpenSource> {
  const open = await opened(await snapshotOf(source), { ...keys, wrappers: [openSeal(t, seal).wrapper] });
  assert.ok(sameValue(open.recoveryKey, keyOf(source.keys)));
  return open;
}
