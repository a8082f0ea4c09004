/** What the check takes from a checkout's sources. It runs the CLI in this process, because a thousand starts would take minutes. */

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { globSync } from 'node:fs';
import { join } from 'node:path';
import type { Endpoint } from '@holdfast/api';
import type { Command } from '../../cli/src/command.ts';
import { needNodeOf } from '../../tools/need.ts';
import type { Build } from '../chaos/other-build.ts';

export type Program = Build & {
  readonly endpoints: readonly Endpoint[];
  readonly commands: readonly (Command & { readonly flagNames: readonly string[] })[];
  /** The default of each flag, of each parameter and of each setting. */
  readonly defaults: Readonly<Record<string, unknown>>;
  readonly apiLevel: string;
  readonly writes: typeof import('../../core/src/requests/system/replication/testing/every-write.ts');
  readonly pretendedHost: typeof import('../../cli/src/testing/pretended-host.ts').pretendedHost;
  readonly run: typeof import('../../cli/src/run.ts').run;
};

const LEAST_CONFIG = `
api_addr = "http://127.0.0.1:8200"
cluster_addr = "https://127.0.0.1:8201"
storage "raft" {
  path = "/data"
}
listener "tcp" {
  tls_disable = true
}`;

/** A server starts much faster from a bundle than from its sources. */
export function bundle({ root }: Build): void {
  const script =
    "(await import('./packaging/program.ts')).buildProgram((await import('./packaging/origin.ts')).origin())";
  execFileSync(needNodeOf(root), ['--input-type=module', '--eval', `await ${script}`], { cwd: root });
}

export async function loadProgram(build: Build): Promise<Program> {
  // A file may move between releases.
  const load = (pattern: string) => {
    const [file] = globSync(pattern, { cwd: build.root });
    return import(join(build.root, file ?? assert.fail(`${build.name} has no ${pattern}`)));
  };
  const { declared }: typeof import('../../tools/endpoints.ts') = await load('tools/endpoints.ts');
  const registry: typeof import('../../cli/src/commands/registry.ts') = await load(
    'cli/src/commands/registry.ts',
  );
  const { flagGroups }: typeof import('../../cli/src/command.ts') = await load('cli/src/command.ts');
  const { parseConfig }: typeof import('../../server/src/config/load.ts') =
    await load('server/src/config/load.ts');
  const { release }: typeof import('../../server/src/release.ts') = await load('server/src/release.ts');
  const defaults: Record<string, unknown> = {
    settings: parseConfig([{ file: 'least.hcl', text: LEAST_CONFIG }], {}),
  };
  const endpoints = (await declared()).map(({ endpoint }) => endpoint);
  for (const { backend, path, fields } of endpoints)
    for (const [name, field] of Object.entries(fields))
      defaults[`parameter ${name} of ${backend}/${path}`] = field.default;
  const commands = [];
  for (const name of registry.commandNames()) {
    const command = await registry.load(name);
    const flags = flagGroups(command).flatMap(([, group]) => Object.entries(group));
    for (const [flag, declared] of flags)
      defaults[`flag -${flag} of ${name}`] = { default: declared.default || 'none', env: declared.env };
    commands.push({
      ...command,
      name,
      flagNames: flags.flatMap(([flag, { aliases = [] }]) => [flag, ...aliases]),
    });
  }
  return {
    ...build,
    endpoints,
    defaults,
    apiLevel: release({}).apiLevel,
    commands,
    writes: await load('core/src/**/every-write.ts'),
    pretendedHost: (await load('cli/src/testing/pretended-host.ts')).pretendedHost,
    run: (await load('cli/src/run.ts')).run,
  };
}

/** Paths, operations, parameters, commands and flags. */
export function declarationsOf({ endpoints, commands }: Program): readonly string[] {
  return [
    ...endpoints.flatMap(({ backend, path: declared, operations, fields }) =>
      // A parameter of several segments also takes one, but not the reverse.
      [...new Set([declared, declared.replaceAll('...}', '}')])].flatMap((path) => [
        ...Object.keys(operations).map((operation) => `operation ${operation} of ${backend}/${path}`),
        ...Object.keys(fields).map((field) => `parameter ${field} of ${backend}/${path}`),
      ]),
    ),
    ...commands.flatMap(({ name, flagNames }) => [
      `command ${name}`,
      ...flagNames.map((flag) => `flag -${flag} of ${name}`),
    ]),
  ];
}
