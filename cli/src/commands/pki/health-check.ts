/** `pki health-check MOUNT`. */
import { sanitizePath } from '../../client/address.ts';
import type { Client } from '../../client/client.ts';
import { ApiError } from '../../client/errors.ts';
import { listKeys } from '../../client/secret.ts';
import { command, type ExitCode } from '../../command.ts';
import { Failure, orFail } from '../../failure.ts';
import { parseDuration } from '../../flags/duration.ts';
import { keyValues } from '../../input/key-values.ts';
import { jsonText } from '../../output/json.ts';
import { printTree } from '../../output/print.ts';
import { table } from '../../output/table.ts';
import { mapOf, type Tree, type TreeMap, textOf, textsOf } from '../../output/tree.ts';
import type { Terminal } from '../../terminal.ts';
import { type Check, type CheckContext, type Finding, STATUS_CODES } from './check.ts';
import { ISSUER_CHECKS } from './issuer-checks.ts';
import { MOUNT_CHECKS } from './mount-checks.ts';

const CHECKS = new Map(Object.entries({ ...ISSUER_CHECKS, ...MOUNT_CHECKS }));

/** The least status code that becomes the exit code. */
const INDICATORS = new Map(
  Object.entries({ default: 2, informational: 2, warning: 3, critical: 4, permission: 6 }),
);

export const pkiHealthCheck = command({
  name: 'pki health-check',
  synopsis: 'Check the issuers, roles and maintenance of a PKI mount',
  help: `
Usage: {program} pki health-check [options] MOUNT

  Checks for expiring issuers, risky roles and policies, and missing
  maintenance. The exit code reflects the most severe finding: 0 for none, 2
  informational, 3 warning, 4 critical, 6 for a missing permission.

      $ {program} pki health-check -return-indicator=critical pki
`,
  flags: {
    'default-disabled': { kind: 'bool', usage: 'Run only the checks that the configuration enables.' },
    'health-config': {
      kind: 'string',
      nonEmpty: true,
      usage: 'A JSON file with settings, in the format that -list prints.',
    },
    list: { kind: 'bool', usage: 'Print the checks with their settings, and run none.' },
    'return-indicator': {
      kind: 'string',
      default: 'default',
      usage: 'Minimum severity that sets the exit code: informational, warning, critical or permission.',
    },
  },
  output: ['format'],
  async run({ args, flags, connect, terminal }) {
    const least = INDICATORS.get(flags['return-indicator']);
    if (least === undefined)
      throw new Failure(1, `-return-indicator must be one of ${[...INDICATORS.keys()].join(', ')}`);
    const settings = await settingsIn(flags['health-config'], !flags['default-disabled']);
    if (flags.list) {
      terminal.output(jsonText(settings));
      return 0;
    }
    if (args.length !== 1) throw new Failure(1, `Incorrect arguments (expected MOUNT, got ${args.length})`);
    const mount = sanitizePath(args[0] ?? '');
    const client = await connect();
    const found = await orFail(
      `Error reading the mount ${mount}`,
      client.read(`sys/internal/ui/mounts/${mount}`),
      1,
    );
    if (found?.data?.get('type') !== 'pki') throw new Failure(1, `${mount} is not a PKI mount`);
    const results = new Map<string, readonly Finding[]>();
    for (const [name, check] of CHECKS) {
      const own = mapOf(settings.get(name));
      if (own.get('enabled'))
        results.set(name, await orFail(`Error in ${name}`, findingsOf(check, client, mount, own), 1));
    }
    print(terminal, results);
    // The cast is safe: the maximum is 0 or a status code of at least 2, and those are exit codes.
    return Math.max(
      0,
      ...[...results.values()]
        .flat()
        .map(([status]) => STATUS_CODES[status])
        .filter((code) => code >= least),
    ) as ExitCode;
  },
});

/** Converts a setting to a number, or a duration to ms. NaN for a setting that is absent, so that no value exceeds it. */
function limitIn(value: Tree | undefined): number {
  return typeof value === 'number' ? value : (value && parseDuration(textOf(value))) || Number.NaN;
}

async function settingsIn(file: string, enabled: boolean): Promise<TreeMap> {
  const all = new Map(
    [...CHECKS].map(([name, { settings }]) => [
      name,
      new Map<string, Tree>(Object.entries({ enabled, ...settings })),
    ]),
  );
  for (const [name, given] of await keyValues(
    undefined,
    file === '' ? [] : [`@${file}`],
    'Error reading -health-config',
  )) {
    for (const [setting, value] of mapOf(given)) {
      const usual = all.get(name)?.get(setting);
      if (usual === undefined)
        throw new Failure(1, `${file}: ${name}.${setting} is not a valid setting; see -list`);
      if (typeof value !== typeof usual || (typeof value === 'string' && parseDuration(value) === undefined))
        throw new Failure(1, `${file}: ${name}.${setting} needs a value like ${JSON.stringify(usual)}`);
      all.get(name)?.set(setting, value);
    }
  }
  return all;
}

async function findingsOf(
  check: Check,
  client: Client,
  mount: string,
  settings: TreeMap,
): Promise<readonly Finding[]> {
  const whole = (path: string) => (path.startsWith('/') ? path : `/${mount}/${path}`);
  let latest = '';
  const asked = (path: string) => {
    latest = whole(path);
    return latest.slice(1);
  };
  const examined: CheckContext = {
    mount,
    read: async (path) => mapOf((await client.read(asked(path)))?.data),
    list: async (path, limit) =>
      (listKeys(await client.list(asked(path), limit ? { limit: String(limit) } : {})) ?? []).slice(0, limit),
    limit: (name) => limitIn(settings.get(name)),
    names: (name) => textsOf(settings.get(name)),
  };
  const findings: Finding[] = [];
  try {
    for await (const [status, path, message] of check.run(examined))
      findings.push([status, whole(path), message]);
  } catch (failure) {
    if (!(failure instanceof ApiError && failure.status === 403)) throw failure;
    findings.push([
      'insufficient_permissions',
      latest,
      'The token does not have permission to read this path.',
    ]);
  }
  return findings.length > 0 ? findings : [['ok', `/${mount}`, 'No problems found.']];
}

function print(terminal: Terminal, results: ReadonlyMap<string, readonly Finding[]>): void {
  if (terminal.format === 'table') {
    for (const [name, findings] of results)
      terminal.output(`${table([[name]])}\n${table([['status', 'endpoint', 'message'], ...findings])}\n`);
    return;
  }
  const shown = ([status, endpoint, message]: Finding) => ({
    status_code: STATUS_CODES[status],
    status,
    endpoint,
    message,
  });
  printTree(terminal, new Map([...results].map(([name, findings]) => [name, findings.map(shown)])));
}
