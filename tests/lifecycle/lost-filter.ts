/** A paths filter that a failover loses, with or without the performance secondary having applied it. */

import assert from 'node:assert/strict';
import { PERFORMANCE } from '../../tools/cluster/builder.ts';
import { eventually } from '../../tools/cluster/eventually.ts';
import { settled } from '../../tools/cluster/settled.ts';
import type { Cluster } from './cluster.ts';
import type { Deployment } from './deployment.ts';

const FILTER = `${PERFORMANCE}/primary/paths-filter/us`;
const MOUNT = 'regional';

/** Kills the performance secondary, and waits until the DR secondary knows that. Returns whether `loseFilter` will bring it back. */
export async function losePerformanceSecondary({
  primary,
  other,
  performance,
  withheld,
}: Deployment): Promise<boolean> {
  if (performance === undefined || withheld.includes(MOUNT)) return false;
  const statusOf = async (cluster: Cluster, kind: string) =>
    (await (await cluster.active()).must('GET', `${kind}/status`, undefined, { token: '' })).data;
  await performance.stop('SIGKILL');
  await eventually(
    () => statusOf(primary, PERFORMANCE),
    ({ secondaries }) => secondaries[0].connection_status === 'disconnected',
  );
  // This write follows the WAL entry of the absence.
  await primary.operate('POST', FILTER, (await primary.operate('GET', FILTER)).data);
  await settled(primary, other);
  return true;
}

/** Withholds one more mount while the DR secondary is down. Returns the check and the decision for after the failover. */
export async function loseFilter(
  deployment: Deployment,
  isUnseen: boolean,
): Promise<(() => Promise<void>) | undefined> {
  const { performance, withheld } = deployment;
  if (performance === undefined || withheld.includes(MOUNT)) return undefined;
  const { paths } = (await deployment.primary.operate('GET', FILTER)).data;
  const rule = { mode: 'deny', paths: [...paths, `${MOUNT}/`] };
  const isWithheld = () =>
    eventually(
      () => performance.operate('GET', 'sys/mounts'),
      ({ data }) => data[`${MOUNT}/`] === undefined,
    );
  await deployment.primary.operate('POST', FILTER, rule);
  deployment.withheld = [...withheld, MOUNT];
  if (isUnseen) deployment.hasUnseenFilter = true;
  else await isWithheld();
  return async () => {
    const undecided = async () =>
      (await deployment.primary.operate('GET', `${PERFORMANCE}/status`)).data.undecided_filters;
    if (isUnseen) {
      await performance.resume();
      await eventually(
        () => performance.operate('GET', `${PERFORMANCE}/status`),
        ({ data }) => /has paused/.test(data.problem),
      );
    } else {
      await eventually(
        () => deployment.primary.operate('GET', FILTER),
        ({ data }) => `${data.paths}` === `${rule.paths}`,
      );
    }
    assert.deepEqual(await undecided(), ['us']);
    await deployment.primary.operate('POST', FILTER, rule);
    assert.equal(await undecided(), undefined);
    await isWithheld();
  };
}

/** A put-back also restores a lost filter that the primary never saw. That may withhold more, but never less. */
export async function checkRestoredFilter(deployment: Deployment): Promise<void> {
  if (deployment.performance === undefined) return;
  const paths: readonly string[] = (await deployment.primary.operate('GET', FILTER)).data.paths;
  const isDenied = (mount: string) => paths.some((path) => `${mount}/`.startsWith(path));
  assert.ok(deployment.withheld.every(isDenied), `a put-back has widened the filter to ${paths}`);
  if (deployment.hasUnseenFilter) deployment.withheld = [MOUNT, 'team/secret'].filter(isDenied);
  deployment.hasUnseenFilter = false;
}
