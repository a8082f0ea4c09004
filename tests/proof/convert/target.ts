/** The export of a site to a genuine server of Vault or OpenBao. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ExportReport } from '@holdfast/api/export-status';
import type { Site } from '../../../tools/cluster/builder.ts';
import { type CliResult, runCli } from '../../../tools/cluster/cli.ts';

export const TARGETS = ['vault-2.0.1', 'openbao'] as const;

type Options = {
  readonly flags?: readonly string[];
  readonly tokens?: readonly string[];
  readonly stdin?: string;
};

export function quorumOf({ keys, threshold }: Site): readonly string[] {
  return keys.slice(0, threshold);
}

/** The arguments and the environment of `operator export`. */
export function exportCommand(site: Site, target: Site, { flags = [], tokens }: Options = {}) {
  const file = join(site.node.folder, 'tokens');
  if (tokens !== undefined) writeFileSync(file, tokens.join('\n'));
  return {
    args: [
      'operator',
      'export',
      `-to=${target.node.address}`,
      ...flags,
      ...(tokens ? [`-tokens=${file}`] : []),
    ],
    env: {
      ...site.node.clientEnv(site.rootToken),
      VAULT_TARGET_TOKEN: target.rootToken,
      VAULT_TARGET_CACERT: target.node.tls.caFile,
    },
  };
}

/** Runs `operator export`. By default it enters the keys of both servers. */
export function runExport(site: Site, target: Site, options: Options = {}): Promise<CliResult> {
  const { args, env } = exportCommand(site, target, options);
  return runCli(args, { env, stdin: options.stdin ?? [...quorumOf(target), ...quorumOf(site)].join('\n') });
}

/** Fails unless the export and its verification succeed. It accepts losses. */
export async function exportInto(
  target: Site,
  site: Site,
  tokens: readonly string[] = [],
): Promise<ExportReport> {
  const { status, stdout, stderr } = await runExport(site, target, {
    flags: ['-partial', '-accept-warnings', '-format=json'],
    tokens,
  });
  const { report, verification } = stdout === '' ? assert.fail(stderr) : JSON.parse(stdout);
  assert.equal(
    status,
    0,
    `${stderr}${JSON.stringify({ blockers: report?.blockers, verification }, undefined, 2)}`,
  );
  return report;
}
