/** The contract tests that every type of witness must pass. */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { type TestContext, test } from 'node:test';
import { probeWitness } from '@holdfast/core/replication/dr/witness/probe';
import type { WitnessStore } from '@holdfast/core/replication/dr/witness/store';
import { parseConfig } from '../../config/load.ts';
import { systemEntropy } from '../../process/system-env.ts';
import { CuttingProxy } from '../../storage/testing/cutting-proxy.ts';
import { systemEnv } from '../../testing/system-env.ts';
import { openWitness } from '../open.ts';

const { signal } = new AbortController();

/** As a server opens it, but patient enough for a busy machine. It ends with the test. */
export async function witnessOf(
  t: TestContext,
  stanza: string,
  requestTimeoutMs = 60_000,
): Promise<WitnessStore> {
  const text = `${stanza}\nstorage "inmem" {}\nlistener "tcp" { tls_disable = true }`;
  const config = parseConfig([{ file: 'c.hcl', text }], {}).witness;
  assert.ok(config);
  const witness = await openWitness({ ...config, requestTimeoutMs }, systemEnv().log);
  t.after(() => witness.close());
  return witness;
}

/** Registers the contract tests for one type of witness. Each call of `open` gives another client of the same witness. */
export function testContract(type: string, open: (t: TestContext) => Promise<WitnessStore>): void {
  test(`${type}: it passes the probe from two sites at once`, async (t) => {
    const probe = async () => probeWitness(await open(t), systemEntropy(), signal);
    assert.deepEqual(await Promise.all([probe(), probe()]), [undefined, undefined]);
  });

  test(`${type}: a version from one site is good for one swap at the other, on that record only`, async (t) => {
    const [a, b, name, value] = [await open(t), await open(t), randomUUID(), `{"ü":"'\\\\"}`];
    assert.equal(await a.read(name, signal), undefined);
    const version = await a.swap(name, undefined, value, signal);
    assert.deepEqual(await b.read(name, signal), { value, version });
    assert.equal(await b.swap(`${name}-2`, version, 'other set', signal), undefined);
    assert.ok(await b.swap(name, version, 'claim', signal));
    assert.equal(await a.swap(name, version, 'renewal', signal), undefined);
    assert.equal((await a.read(name, signal))?.value, 'claim');
  });

  test(`${type}: an old version neither recreates a deleted record nor matches its successor`, async (t) => {
    const [store, name] = [await open(t), randomUUID()];
    const old = await store.swap(name, undefined, 'first', signal);
    await store.remove?.(name, signal);
    assert.equal(await store.swap(name, old, 'claim', signal), undefined);
    assert.ok(await store.swap(name, undefined, 'second', signal));
    assert.equal(await store.swap(name, old, 'claim', signal), undefined);
  });
}

/** The same for a server on a loopback port without TLS, and with faults of the network. */
export function testServer(type: string, port: number, stanzaAt: (port: number) => string): void {
  testContract(type, (t) => witnessOf(t, stanzaAt(port)));

  test(`${type}: a swap whose response is lost is reported as unknown, not as a conflict`, async (t) => {
    await using proxy = await CuttingProxy.start(port);
    const [store, name] = [await witnessOf(t, stanzaAt(proxy.port)), randomUUID()];
    const version = await store.swap(name, undefined, 'first', signal);
    proxy.cutNext('answer', 'unanswered');
    await assert.rejects(store.swap(name, version, 'unanswered', signal), { name: 'Fault' });
    assert.equal(proxy.cuts, 1);
    assert.ok(await store.read(name, signal));
  });

  test(`${type}: a silent connection holds up no later call`, async (t) => {
    await using proxy = await CuttingProxy.start(port);
    const [store, name] = [await witnessOf(t, stanzaAt(proxy.port)), randomUUID()];
    const version = await store.swap(name, undefined, 'first', signal);
    const caller = new AbortController();
    const silenced = proxy.silenceNext('swallowed');
    const swap = store.swap(name, version, 'swallowed', caller.signal);
    await silenced;
    assert.ok(await store.swap(name, version, 'second', signal));
    caller.abort(new Error('gave up'));
    await assert.rejects(swap, /gave up/);
  });
}
