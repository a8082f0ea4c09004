/** A paths filter that the performance secondary has applied, and a failover loses. */
import assert from 'node:assert/strict';
import { type Deployment, PERFORMANCE } from './deployment.ts';
import { eventually } from './server.ts';

const FILTER = `${PERFORMANCE}/primary/paths-filter/us`;
const MOUNT = 'regional';

/** Withholds one more mount while the DR secondary is down. Gives the check and the decision for after the failover. */
export async function loseFilter(deployment: Deployment): Promise<(() => Promise<void>) | undefined> {
  const { performance, withheld } = deployment;
  if (performance === undefined || withheld.includes(MOUNT)) return undefined;
  const { paths } = (await deployment.primary.operate('GET', FILTER)).data;
  const rule = { mode: 'deny', paths: [...paths, `${MOUNT}/`] };
  const isWithheld = async () =>
    assert.equal((await performance.operate('GET', 'sys/mounts')).data[`${MOUNT}/`], undefined);
  await deployment.primary.operate('POST', FILTER, rule);
  deployment.withheld = [...withheld, MOUNT];
  await eventually(isWithheld);
  return async () => {
    const undecided = async () =>
      (await deployment.primary.operate('GET', `${PERFORMANCE}/status`)).data.undecided_filters;
    await eventually(async () =>
      assert.deepEqual((await deployment.primary.operate('GET', FILTER)).data.paths, rule.paths),
    );
    assert.deepEqual(await undecided(), ['us']);
    await deployment.primary.operate('POST', FILTER, rule);
    assert.equal(await undecided(), undefined);
  };
}
