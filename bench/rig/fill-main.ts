/** Writes a data set or a backlog into a stopped server's storage through the product's own code, and prints the bytes of a set. */

import { encodeDocument } from '@holdfast/core/backends/engines/document';
import { newHistory, withNewVersion } from '@holdfast/core/backends/engines/kv-v2/history';
import { storeHistory, storeVersion } from '@holdfast/core/backends/engines/kv-v2/secrets';
import { loadSettings } from '@holdfast/core/backends/engines/kv-v2/settings';
import { assert } from '@holdfast/core/base/assert';
import { mountPrefix } from '@holdfast/core/model/mounts/mount';
import { findMount } from '@holdfast/core/model/mounts/table';
import { createBarrier } from '@holdfast/core/storage/barrier/aes-gcm-barrier';
import { viewOf } from '@holdfast/core/storage/barrier/view';
import { openLedger } from '@holdfast/core/storage/ledger/open';
import { Seal } from '@holdfast/core/storage/seal/seal';
import { openEmbeddedStore } from '@holdfast/server/storage/embedded';
import { certificateModel } from './certificate-model.ts';
import type { Filling } from './data-set.ts';
import { env } from './env.ts';
import { type Model, multiply } from './multiply.ts';
import { populate } from './population.ts';
import { secretName, secretPath, VALUE } from './secrets.ts';

const RECORDS_AT_ONCE = 1024;
const PROGRESS_MS = 5000;

const [folder = '', share = '', filling = ''] = process.argv.slice(2);
const { kind, layout, count }: Filling = JSON.parse(filling);

const engine = await openEmbeddedStore(folder, { type: 'raft', log: env.log });
const ledger = await openLedger(engine, await engine.acquire(), env);
const barrier = createBarrier(ledger, env);
const nothing = async () => undefined;
const hooks = { prepare: nothing, createRootToken: async () => '', unsealed: nothing, sealing: nothing };
const seal = new Seal(barrier, env, hooks);
await seal.unseal(Uint8Array.from(Buffer.from(share, 'hex')));

const found = await barrier.read((tx) => findMount(tx, secretPath(0)));
assert(found !== undefined, 'the storage has no mount for the secrets');
const { mount } = found;
const prefix = mountPrefix(mount);
const settings = await barrier.read((tx) => loadSettings(viewOf(tx, prefix)));
const { history } = withNewVersion(newHistory(env.clock.now()), settings, env.clock.now());

const nameOf = (n: number): string => secretName(n, layout === 'flat' ? layout : 'folders');

function writeSecret(n: number): Promise<void> {
  return barrier.transact(async (tx) => {
    const place = { view: viewOf(tx, prefix), mount };
    storeVersion(place, nameOf(n), 1, await encodeDocument(env, { value: VALUE }));
    storeHistory(place, nameOf(n), history);
  });
}

async function secretModel(): Promise<Model> {
  await writeSecret(0);
  return { name: nameOf(0), nameOf, copyOf: ({ value }) => value };
}

let toldAt = performance.now();

function progress(text: string): void {
  if (performance.now() - toldAt < PROGRESS_MS) return;
  toldAt = performance.now();
  console.error(`         ${text}`);
}

if (layout === 'entities' || layout === 'tokens') {
  await populate(barrier, layout, count, progress);
} else if (kind === 'set') {
  const model = await (layout === 'certificates' ? certificateModel(barrier, count) : secretModel());
  process.stdout.write(String(await multiply(barrier, count, model, progress)));
} else {
  for (let first = 0; first < count; first += RECORDS_AT_ONCE) {
    const length = Math.min(RECORDS_AT_ONCE, count - first);
    await Promise.all(Array.from({ length }, (_, n) => writeSecret(first + n)));
    progress(`records: ${first + length} of ${count}`);
  }
}
await seal.seal();
await ledger.close();
await engine.close();
const { userCPUTime, systemCPUTime, maxRSS } = process.resourceUsage();
const cpuS = (userCPUTime + systemCPUTime) / 1e6;
console.error(`         written with ${cpuS.toFixed(1)} s of CPU and ${Math.round(maxRSS / 1000)} MB`);
