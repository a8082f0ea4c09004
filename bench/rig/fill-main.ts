/**
 * Writes new KV v2 secrets into a stopped server's storage, through the product's own engine, barrier and ledger, and prints
 * their bytes. It reads nothing and writes in key order, so LevelDB has little to merge.
 */
import { join } from 'node:path';
import { createBarrier } from '@holdfast/core/barrier/aes-gcm-barrier';
import { viewOf } from '@holdfast/core/barrier/view';
import { assert } from '@holdfast/core/base/assert';
import { newHistory, withNewVersion } from '@holdfast/core/engines/kv-v2/history';
import { storeHistory, storeVersion } from '@holdfast/core/engines/kv-v2/secrets';
import { loadSettings } from '@holdfast/core/engines/kv-v2/settings';
import { openLedger } from '@holdfast/core/ledger/open';
import { mountPrefix } from '@holdfast/core/mounts/mount';
import { findMount } from '@holdfast/core/mounts/table';
import { createSeal } from '@holdfast/core/seal/control';
import { openLevelEngine } from '@holdfast/server/storage/level';
import { DATABASE_FOLDER } from '@holdfast/server/storage/open-storage';
import type { Filling } from './data-set.ts';
import { env } from './env.ts';
import { secretName, secretPath, VALUE } from './secrets.ts';

/** Secrets in a record, and records in a commit. Two entries a secret stay below the ledger's bounds of both. */
const SHAPES = { set: { secrets: 2000, records: 7 }, backlog: { secrets: 1, records: 1024 } };
const PROGRESS_MS = 5000;

const [folder = '', share = '', filling = ''] = process.argv.slice(2);
const { kind, layout, count }: Filling = JSON.parse(filling);

const engine = await openLevelEngine(join(folder, DATABASE_FOLDER), { type: 'raft' });
const ledger = await openLedger(engine, await engine.acquire(), env);
const barrier = createBarrier(ledger, env);
const nothing = async () => undefined;
const hooks = { prepare: nothing, createRootToken: async () => '', unsealed: nothing, sealing: nothing };
const seal = createSeal(barrier, env, hooks);
await seal.unseal(Uint8Array.from(Buffer.from(share, 'hex')));

const found = await barrier.read((tx) => findMount(tx, secretPath(0)));
assert(found !== undefined, 'the storage has no mount for the secrets');
const { mount } = found;
const prefix = mountPrefix(mount);
const settings = await barrier.read((tx) => loadSettings(viewOf(tx, prefix)));
const { history } = withNewVersion(newHistory(env.clock.now()), settings, env.clock.now());

let done = 0;

function writeRecord(secrets: number): Promise<void> {
  const first = done;
  done = Math.min(count, done + secrets);
  const end = done;
  return barrier.transact(async (tx) => {
    const place = { view: viewOf(tx, prefix), mount };
    for (let n = first; n < end; n++) storeHistory(place, secretName(n, layout), history);
    for (let n = first; n < end; n++) storeVersion(place, secretName(n, layout), 1, { value: VALUE });
  });
}

/** All secrets have the size of the first. */
async function bytesOfFirst(): Promise<number> {
  const keys: string[] = [];
  const stop = ledger.onChange((changed) => keys.push(...changed.filter((key) => key.startsWith(prefix))));
  await writeRecord(1);
  stop();
  let bytes = 0;
  for (const key of keys) bytes += key.length + ((await ledger.begin().get(key))?.length ?? 0);
  return bytes;
}

function tellProgress(): void {
  const { user, system } = process.cpuUsage();
  const pace = `${Math.round(done / process.uptime())} a second, ${Math.round((user + system) / done)} µs of CPU each`;
  console.error(`         ${done} of ${count}: ${pace}, ${Math.round(process.memoryUsage.rss() / 1e6)} MB`);
}

const bytes = count * (await bytesOfFirst());
const progress = setInterval(tellProgress, PROGRESS_MS);
const shape = SHAPES[kind];
while (done < count) {
  await Promise.all(Array.from({ length: shape.records }, () => writeRecord(shape.secrets)));
  if (kind === 'set') await ledger.truncateBefore(ledger.head().index + 1);
}
clearInterval(progress);
await seal.seal();
await ledger.close();
await engine.close();
tellProgress();
console.log(bytes);
