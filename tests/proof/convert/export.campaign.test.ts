/**
 * Clients keep working after an export to a genuine Vault or OpenBao. The data of `areas/` begins on that product or on Holdfast,
 * is restored into Holdfast, and is exported to the first address. That of `export-areas/` needs Holdfast. `TARGETS`, `ORIGINS`
 * and `AREAS` select by name. By default the seed selects one target.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ExportReport } from '@holdfast/api/export-status';
import { sampleOf } from '../../../tools/campaign.ts';
import { type Site, startSite } from '../../../tools/cluster/builder.ts';
import { activeOf } from '../../../tools/cluster/node.ts';
import { areasIn, type Checks, type ExportArea, selected } from './area.ts';
import { restoreInto, saveSnapshot, startSource } from './source.ts';
import { exportInto, TARGETS } from './target.ts';

const ORIGINS = ['peer', 'holdfast'] as const;
const [SHARED, OWN] = [areasIn('areas'), areasIn('export-areas')];
/** So that it stores the policies with a repeated key that earlier data can have. */
const LENIENT = { extraConfig: 'strict_parsing = false' };

/** Adds each service token in a response of `site` to `tokens`, until the result is called. */
function collectTokens(site: Site, tokens: string[]): () => void {
  const call = site.call.bind(site);
  site.call = async (...request) => {
    const answer = await call(...request);
    const { auth, wrap_info } = answer.text.startsWith('{')
      ? answer.json
      : { auth: undefined, wrap_info: undefined };
    tokens.push(
      ...[auth?.client_token, wrap_info?.token].filter((token) => token && !/^(?:hvb|b)\./.test(token)),
    );
    return answer;
  };
  return () => {
    site.call = call;
  };
}

for (const name of selected('TARGETS', TARGETS, sampleOf(TARGETS, 2))) {
  for (const origin of selected('ORIGINS', ORIGINS)) {
    const areas = selected('AREAS', [...SHARED, ...OWN]).filter(
      (area) => origin === 'holdfast' || SHARED.includes(area),
    );
    if (areas.length === 0) continue;
    test(`data from ${origin === 'peer' ? name : 'Holdfast'} is exported to ${name}`, async (t) => {
      const source = origin === 'peer' ? await startSource(t, name) : await startSite(t, 'source', LENIENT);
      const tokens = [source.rootToken];
      const checks = new Map<string, Checks>();
      let report: ExportReport | undefined;
      const exported = {
        origin,
        keep: (token: string) => void tokens.push(token),
        report: () => report ?? assert.fail('only a check may read the report'),
      };
      for (const area of areas) {
        const isShared = SHARED.includes(area);
        const fill: ExportArea = (await import(`./${isShared ? 'areas' : 'export-areas'}/${area}.ts`))
          .default;
        const stop = isShared ? collectTokens(source, tokens) : undefined;
        checks.set(area, await fill(source, { name, t, exported }));
        stop?.();
      }
      const file = await saveSnapshot(source);
      await source.node.stop('SIGKILL');
      const holdfast = await startSite(t, 'holdfast');
      await restoreInto(holdfast, source, file);

      const { apiPort, tls } = source.node;
      const target = await startSource(t, name, { apiPort, authority: tls.authority });
      report = await exportInto(target, holdfast, [...new Set(tokens)]);
      for (const { paths, text } of report.losses)
        t.diagnostic(`loss: ${paths.slice(0, 3).join(', ')}: ${text}`);
      await holdfast.stop('SIGKILL');
      await target.restart();
      await activeOf([target]);
      for (const [area, all] of checks) {
        for (const [what, check] of Object.entries(all))
          await t.test(`${area}: ${what}`, () => check(target));
      }
    });
  }
}
