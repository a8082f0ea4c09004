/**
 * Clients of a genuine Vault or OpenBao keep working after Holdfast has restored its snapshot. `SOURCES` and `AREAS` select by
 * name.
 */
import { test } from 'node:test';
import { startSite } from '../../../tools/cluster/builder.ts';
import { activeOf } from '../../../tools/cluster/node.ts';
import { type Area, areasIn, type Checks, selected } from './area.ts';
import { restoreInto, SOURCES, saveSnapshot, startSource } from './source.ts';

for (const name of selected('SOURCES', SOURCES)) {
  test(`the snapshot of ${name}`, async (t) => {
    const source = await startSource(t, name);
    const checks = new Map<string, Checks>();
    for (const area of selected('AREAS', areasIn('areas'))) {
      const fill: Area = (await import(`./areas/${area}.ts`)).default;
      checks.set(area, await fill(source, { name, t }));
    }
    const file = await saveSnapshot(source);
    await source.node.stop('SIGKILL');

    const { apiPort, tls } = source.node;
    const target = await startSite(t, 'target', { apiPort, authority: tls.authority });
    await restoreInto(target, source, file);
    // Other key holders than those of the restore.
    target.keys = source.keys.toReversed();
    await target.restart();
    await activeOf([target]);
    for (const [area, all] of checks) {
      for (const [what, check] of Object.entries(all)) await t.test(`${area}: ${what}`, () => check(target));
    }
  });
}
