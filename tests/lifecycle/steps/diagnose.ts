/** Beside a running node, `operator diagnose` passes its configuration, and notices a seal with another key. */
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { staticSeal } from '../../../tools/cluster/builder.ts';
import { runCli } from '../../../tools/cluster/cli.ts';
import type { Step } from '../step.ts';

export const diagnose: Step = {
  name: 'diagnose',
  run: (deployment, random) =>
    deployment.onSome(random, async (cluster, own) => {
      const { node } = own.pick(cluster.servers);
      const { program = '', ...launch } = node.launch;
      const check = (file: string) =>
        runCli(['operator', 'diagnose', `-config=${file}`], { env: {}, ...launch, bin: dirname(program) });
      const { status, stdout, stderr } = await check(node.configFile);
      assert.ok(status === 0 || status === 2, `${node.name}: ${stdout}${stderr}`);
      assert.match(stdout, /" is initialized/);
      assert.match(stdout, cluster.seal === '' ? /with a Shamir seal/ : /decrypts the stored root key/);
      if (cluster !== deployment.primary) return;

      const changed = `${node.configFile}.changed`;
      writeFileSync(
        changed,
        `${readFileSync(node.configFile, 'utf8').replace(/seal "static" \{[^}]*\}/g, '')}\n${staticSeal()}`,
      );
      assert.match(
        (await check(changed)).stdout,
        cluster.seal === '' ? /begins a seal migration/ : /\[ failure \] Seal "static"/,
      );
    }),
};
