/** What happens to pods and to no host: a service decides who is reached, a kubelet restarts, and a drain evicts. */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import type { Answer } from '../../tools/cluster/api.ts';
import { eventually } from '../../tools/cluster/eventually.ts';
import { isReady, podPath } from '../../tools/cluster/kubernetes/kubernetes.ts';
import { Load } from '../../tools/cluster/load.ts';
import { until } from '../../tools/cluster/node.ts';
import type { PodNode, PodSite } from '../../tools/cluster/production/pods.ts';
import { settled } from '../../tools/cluster/settled.ts';
import type { Cleanup } from '../../tools/cluster/workspace.ts';
import type { OnCall } from '../production/on-call.ts';
import { changeRoles, failOver, recoverLostWrites } from '../production/procedures/failover.ts';
import { activePod, podsOf, restartsOf, uidsOf } from './pods-of.ts';

const CONNECTIONS = 20;
const WRITE_EVERY_MS = 200;
const WRITES_UNDER_WAY_MAX = 20;
const TIMEOUT_MS = 5000;

/** Until it is ready the new primary cannot reach it, so it has to ask. It may forward a write, which the new primary then has. */
export async function primaryReturns(call: OnCall, t: Cleanup): Promise<void> {
  const former = call.primary;
  const { site } = await activePod(former);
  await former.stop('SIGKILL');
  await failOver(call);

  const { load, acknowledged } = keepWriting(call, t, [site, ...podsOf(former)]);
  await former.resume();
  await eventually(
    () => call.status(former),
    ({ role }) => role === 'fenced',
  );
  await site.reached();
  await load.stop();
  assert.ok(load.failed > 0, 'no write was sent during the start');
  await assertStored(call, acknowledged);

  await call.run(former, 'operator dr follow');
  await settled(call.primary, call.secondary);
  await recoverLostWrites(call);
  await changeRoles(call, 'failback');
}

export async function activePodHangs(call: OnCall): Promise<void> {
  const hung = await activePod(call.primary);
  const { site } = hung;
  const [before, uids] = [await restartsOf(hung), await uidsOf([hung])];
  await hung.hang();
  await eventually(
    () => site.endpoints(),
    (pods) => pods.length === 1 && pods[0] !== hung.name,
  );
  assert.equal(await restartsOf(hung), before, 'only its restart has taken it out of the service');
  // kube-proxy changes all endpoints at once, so this waits until it has the new ones.
  await site.reached();
  for (let count = 0; count < CONNECTIONS; count++) {
    const { json } = await site.call('GET', 'sys/leader');
    assert.equal(json.is_self, true);
  }
  await call.writers.nextWrite();

  await until(`${hung.name} is restarted`, async () => (await restartsOf(hung)) > before);
  await until(`${hung.name} is ready`, async () => isReady(await hung.pod()));
  assert.deepEqual([await restartsOf(hung), await uidsOf([hung])], [before + 1, uids]);
}

/** Writes stop for longer than an election only if a pod goes while the one before it is not back in Raft. */
export async function podsAreEvicted(call: OnCall, t: Cleanup): Promise<void> {
  const active = await activePod(call.primary);
  const pods = podsOf(call.primary).toSorted(
    (one, other) => Number(other === active) - Number(one === active),
  );
  const { load, acknowledged } = keepWriting(call, t, [active.site]);
  for (const pod of pods) {
    await until('the budget allows an eviction', async () => (await evict(pod, '?dryRun=All')) === 201);
    const [uid] = await uidsOf([pod]);
    assert.equal(await evict(pod), 201);
    const other = pods.find((one) => one !== pod) ?? assert.fail();
    assert.equal(await evict(other, '?dryRun=All'), 429, 'the budget allows two evictions at once');
    await until(`${pod.name} has ended`, async () => (await pod.pod())?.metadata.uid !== uid);
    // The two others have a quorum, and the next pod of this name has to catch up with this write.
    await load.reach(1);
    const missed = await appliedIndexOf(other);
    await until('the budget allows an eviction', async () => (await evict(other, '?dryRun=All')) === 201);
    const applied = await appliedIndexOf(pod);
    assert.ok(applied >= missed, `${pod.name} is ready at WAL index ${applied}, before it has ${missed}`);
    const { status, text } = await write(call, pod, `apps/data/${randomUUID()}`);
    assert.equal(status, 200, `${pod.name} is ready, and does not serve: ${text}`);
  }
  await load.stop();
  console.log(`${load.acknowledged} writes, ${load.failed} failed, longest pause ${load.longestPauseMs} ms`);
  await assertStored(call, acknowledged);
}

async function evict({ site, name }: PodNode, query = ''): Promise<number> {
  const eviction = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name } };
  const path = `${podPath(site.name, name)}/eviction${query}`;
  return (await site.kubernetes.api.call('POST', path, eviction)).status;
}

async function appliedIndexOf(pod: PodNode): Promise<number> {
  return (await pod.call('GET', 'sys/leader')).json.raft_applied_index ?? 0;
}

/** Each write has a connection of its own. */
function keepWriting(call: OnCall, t: Cleanup, targets: readonly (PodSite | PodNode)[]) {
  const [load, acknowledged] = [new Load(t), [] as string[]];
  for (const target of targets) {
    const turn = async () => {
      const path = `apps/data/${randomUUID()}`;
      if ((await load.ask(write(call, target, path))).outcome === 'acknowledged') acknowledged.push(path);
    };
    load.every(WRITE_EVERY_MS, turn, WRITES_UNDER_WAY_MAX);
  }
  return { load, acknowledged };
}

function write({ writers: { token } }: OnCall, target: PodSite | PodNode, path: string): Promise<Answer> {
  return target.call('POST', path, { data: { value: path } }, { token, timeoutMs: TIMEOUT_MS });
}

async function assertStored({ writers }: OnCall, paths: readonly string[]): Promise<void> {
  for (const path of paths)
    assert.equal(
      (await writers.read(path)).status,
      200,
      `${path} was acknowledged, and the primary lacks it`,
    );
}
