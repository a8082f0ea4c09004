/**
 * Runs one import from the source (a Vault or OpenBao server) into the target (this cluster), from the checks to the report. A
 * section is the items of one kind. A hold keeps back items whose restrictions were not imported, and a guard prevents a lockout.
 */
import type { Client } from '../../../client/client.ts';
import type { BaseCall, ExitCode } from '../../../command.ts';
import { Failure, hinting, orFail, RequestError } from '../../../failure.ts';
import { mapOf, type TreeMap, textOf } from '../../../output/tree.ts';
import {
  Holds,
  holdDescendantsForMfa,
  holdForDefaultPolicy,
  holdForIdentity,
  holdForMfa,
  holdForSentinel,
} from './holds.ts';
import { importMounts } from './mounts.ts';
import { importNamespaces, originOf, requireRawIfUsedBefore, runBelow } from './namespaces.ts';
import { type Operators, operatorsGuard, operatorsOf } from './operators.ts';
import { OwnAccess } from './own-access.ts';
import { identity } from './parts/identity.ts';
import { policies } from './parts/policies.ts';
import { quotas, reportCredentials, reportUnsupported, settingsOf } from './parts/system.ts';
import { storageOf } from './raw-storage.ts';
import { type Refused, reconcile, retryRefused } from './reconcile.ts';
import { Report } from './report.ts';
import { requestsGuard } from './requests-guard.ts';
import {
  type Guard,
  type ImportContext,
  isExcluded,
  type Options,
  type Run,
  type Sections,
  type Servers,
} from './section.ts';
import { ItemFailure, Server } from './server.ts';

/** Only Holdfast serves this path. */
const EMPTY_JOURNAL = 'sys/import/journal/none';
const RAW_OF_HOLDFAST =
  '-source-raw reads only the storage of Vault and OpenBao. Copy a Holdfast cluster with a snapshot or by DR replication.';
const NO_DESTINATION =
  'Create the namespace that -namespace or VAULT_NAMESPACE names with "namespace create" first.';
const SOURCE_TLS =
  'The source server has its own TLS flags: -source-ca-cert for its CA, -source-tls-server-name for its name.';

export async function runImport(
  call: BaseCall,
  from: Client,
  to: Client,
  options: Options,
): Promise<ExitCode> {
  const notify = (line: string) => void call.host.stderr.write(`${line}\n`);
  const source = Server.of(from, 'the source server', notify, options.sourceRate);
  const target = Server.of(to, 'this server', notify);
  const { origin, cluster } = await orFail('Error reading the source server', identify(source)).catch(
    hinting(/x509:/, SOURCE_TLS),
  );
  const fromHoldfast = await orFail('Error reading the source server', isHoldfast(source));
  if (fromHoldfast && options.readsRaw)
    throw new Failure(2, `The source server is Holdfast. ${RAW_OF_HOLDFAST}`);
  const namespaces = { source: from.namespace, target: to.namespace };
  const report = new Report(call, { ...options, fromHoldfast, namespaces });
  const begun = { ...options, source, target, report, origin, fromHoldfast, isPlanned: false };
  const setup = await orFail('Error checking the servers', check(begun, cluster)).catch(
    hinting(/namespace (?:not found|\S+ does not exist)/, NO_DESTINATION),
  );
  const storage = options.readsRaw
    ? await orFail('Error reading the source server', storageOf(source))
    : undefined;
  const { guards, operators } = await orFail('Error checking the servers', guardsOf(begun, setup));
  const run: Run = { ...begun, storage, guards, holds: new Holds(report, operators) };
  await requireRawIfUsedBefore(run).catch((error: unknown) => {
    throw error instanceof ItemFailure ? new Failure(1, error.message) : error;
  });
  try {
    reportCredentials(run);
    await importTree(run);
    // Last, because quotas and audit devices would slow the run.
    await importSections(builtIn(run, 'sys/'), settingsOf(run));
    await importSections(builtIn(run, 'sys/'), quotas);
  } catch (error) {
    if (!(error instanceof RequestError)) throw error;
    report.fail(
      'everything else',
      `the run stopped, and the next run resumes here: ${error.message.replace(/\s+/g, ' ')}`,
    );
  }
  return report.print();
}

function builtIn(run: Run, mount: string): ImportContext {
  return { ...run, mount, uuid: run.isPlanned ? undefined : mount, raw: undefined };
}

/** Imports a namespace, then its descendants, whose groups may have its entities as members. */
async function importTree(run: Run): Promise<void> {
  await reportUnsupported(run);
  await holdForSentinel(run);
  await importSections(builtIn(run, 'sys/'), policies);
  holdForDefaultPolicy(run);
  const mounts = await importMounts(builtIn(run, 'sys/'));
  // Before the auth methods can log anybody in: a first login would create a second entity.
  await importSections(builtIn(run, 'identity/'), identity);
  await holdForIdentity(run);
  await holdForMfa(run);
  for (const { place: context, sections } of mounts) await importSections(context, sections);
  holdDescendantsForMfa(run);
  for (const name of await importNamespaces(builtIn(run, 'sys/')))
    await run.report.attempt(name, async () => {
      const child = await runBelow(run, name);
      await importTree(child);
      await importSections(builtIn(child, 'sys/'), quotas);
    });
}

async function importSections(context: ImportContext, sections: Sections): Promise<void> {
  if (isExcluded(context, context.mount)) return;
  const refused: (readonly Refused[])[] = [];
  await context.report.attempt(context.mount, async () => {
    for await (const section of sections(context)) {
      const again = await reconcile(context, section);
      if (section.restrictsMount) {
        await retryRefused(again);
        const [missing] = context.report.missingBelow(context.mount + (section.folder || section.kind));
        if (missing !== undefined) context.holds.hold(context.mount, missing);
      } else {
        refused.push(again);
      }
    }
  });
  await retryRefused(refused.flat());
}

/** Identifies a server by its cluster ID and the origin of the namespace. */
async function identify(server: Server): Promise<{ readonly cluster: string; readonly origin: string }> {
  const status = await server.read('sys/seal-status');
  if (status?.get('sealed') === true) throw new RequestError('the server is sealed');
  return { cluster: textOf(status?.get('cluster_id')), origin: await originOf(server) };
}

/** Whether the server is Holdfast. It is not detected in release 0.1.0, or with a token without sudo. */
async function isHoldfast(server: Server): Promise<boolean> {
  try {
    return (await server.read(EMPTY_JOURNAL)) !== undefined;
  } catch (error) {
    if (!(error instanceof ItemFailure)) throw error;
    return false;
  }
}

/** Checks both servers, and returns how the target cluster was set up; '' after a plain initialization. */
async function check(
  { source, target, origin, readsRaw }: Omit<Run, 'storage' | 'holds' | 'guards'>,
  cluster: string,
): Promise<string> {
  const here = await identify(target);
  if (here.origin === origin || (cluster !== '' && here.cluster === cluster))
    throw new Failure(1, '-source-address and -address point to the same cluster.');
  const journal = mapOf(await target.read(EMPTY_JOURNAL));
  // An older server would take a role, and ignore the restrictions that it does not know.
  if (!journal.get('refuses_unsupported_fields')) {
    throw new Failure(
      2,
      'The server at -address lacks sys/import. Set VAULT_ADDR to the new server, and upgrade it if it is older than this command.',
    );
  }
  if (readsRaw && (await source.root().list('sys/raw/core')).length === 0) {
    throw new Failure(
      2,
      `sys/raw is disabled on the source server. Start it with raw_storage_endpoint = true, or omit -source-raw.\n${RAW_OF_HOLDFAST}`,
    );
  }
  return textOf(journal.get('setup'));
}

/**
 * Chooses the guards for `operator import`. A guard checks each change, and refuses one that would lock the operators out of the
 * target cluster. Generated deployments and self-initialized clusters have no root token, so nobody could repair a lockout there.
 * Other clusters get no guards, so an import into them sends no extra requests. Returns the guards for a run. `operators` describes
 * the policies and logins of a generated deployment's administrators and on-call operators. `setup` is how the target says that it
 * was set up: `generated` by `operator deploy`, and '' after a plain initialization.
 */
async function guardsOf(
  run: Servers,
  setup: string,
): Promise<{ readonly guards: readonly Guard[]; readonly operators: Operators | undefined }> {
  if (setup === '') return { guards: [], operators: undefined };
  const { source, target } = run;
  const mounts = mapOf(await target.read('sys/auth'));
  const theirs = [...(await source.visible('sys/auth')).values()].map((row) => mapOf(row).get('accessor'));
  const enabledHere: TreeMap = new Map(
    [...mounts].filter(([path, row]) => path !== 'token/' && !theirs.includes(mapOf(row).get('accessor'))),
  );
  const operators =
    setup === 'generated' && target.namespace === '' ? await operatorsOf(run, enabledHere) : undefined;
  const guards = [
    operators && operatorsGuard(operators),
    await OwnAccess.of(run, mounts, enabledHere),
  ].filter((guard) => guard !== undefined);
  const logins = guards.flatMap((guard) => guard.logins);
  return { operators, guards: guards.length === 0 ? [] : [...guards, requestsGuard(run, logins)] };
}
