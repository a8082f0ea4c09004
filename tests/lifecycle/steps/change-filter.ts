/** Withholds other mounts from the performance secondary, or none. */
import { PERFORMANCE } from '../../../tools/cluster/builder.ts';
import type { Step } from '../step.ts';

export const changeFilter: Step = {
  name: 'change-filter',
  obstacle: (_, shape) => shape.performance === undefined && 'there is no performance secondary',
  async run(deployment, random) {
    const { primary, shape, clients } = deployment;
    const filters = [
      [],
      ['regional'],
      ...(shape.namespaces ? [['team/secret'], ['regional', 'team/secret']] : []),
    ];
    const withheld = random.pick(filters.filter((mounts) => `${mounts}` !== `${deployment.withheld}`));
    // Either the mount, or the namespace that it is in.
    const paths = withheld.map((mount) => `${random.pick([mount, mount.split('/')[0]])}/`);
    const filter = `${PERFORMANCE}/primary/paths-filter/us`;
    if (paths.length === 0) await primary.operate('DELETE', filter);
    else await primary.operate('POST', filter, { mode: 'deny', paths });
    deployment.withheld = withheld;
    const affected = clients.model
      .all()
      .filter((one) => one.kind === 'secret' && filters.flat().includes(one.mount));
    await deployment.settle();
    await deployment.verifyPerformance(affected);
  },
};
