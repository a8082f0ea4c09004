/** One run, from the checks to the report. */
import type { Client } from '../../../client/client.ts';
import type { BaseCall, ExitCode } from '../../../command.ts';
import { Failure, hinting, orFail, RequestError } from '../../../failure.ts';
import { mapOf, textOf } from '../../../output/tree.ts';
import { Holds, holdForDefaultPolicy, holdForIdentity, holdForMfa, holdForSentinel } from './holds.ts';
import { BEGUN, Journal } from './journal.ts';
import { bringMounts } from './mounts.ts';
import { identity } from './parts/identity.ts';
import { policies, reportTheRest, serverSettings } from './parts/system.ts';
import { type Refused, reconcile, settle } from './reconcile.ts';
import { Report } from './report.ts';
import { isExcluded, type Options, type Place, type Run, type Sections } from './section.ts';
import { ItemFailure, Server } from './server.ts';

/** Only Holdfast answers at this path. */
const EMPTY_JOURNAL = 'sys/import/journal/none';
const RAW_OF_HOLDFAST =
  '-source-raw reads only the storage of Vault and OpenBao. Copy a Holdfast cluster with a snapshot or by DR replication.';
const SOURCE_TLS =
  'The source server has its own TLS flags: -source-ca-cert for its CA, -source-tls-server-name for its name.';

export async function moveIn(call: BaseCall, from: Client, to: Client, options: Options): Promise<ExitCode> {
  const tell = (line: string) => void call.host.stderr.write(`${line}\n`);
  const source = new Server(from, 'the source server', tell, options.sourceRate);
  const target = new Server(to, 'this server', tell);
  const origin = await orFail('Error reading the source server', originOf(source)).catch(
    hinting(/x509:/, SOURCE_TLS),
  );
  const fromHoldfast = await orFail('Error reading the source server', isHoldfast(source));
  if (fromHoldfast && options.readsRaw)
    throw new Failure(2, `The source server is Holdfast. ${RAW_OF_HOLDFAST}`);
  const report = new Report(call, { ...options, fromHoldfast });
  const run: Run = { ...options, source, target, report, holds: new Holds(report), origin };
  await orFail('Error checking the servers', check(run));
  try {
    await bringAll(run);
  } catch (error) {
    if (!(error instanceof RequestError)) throw error;
    report.fail(
      'everything else',
      `the run stopped, and the next run resumes here: ${error.message.replace(/\s+/g, ' ')}`,
    );
  }
  return report.print();
}

async function bringAll(run: Run): Promise<void> {
  const builtIn = (mount: string): Place => ({ ...run, mount, uuid: mount, raw: undefined });
  await reportTheRest(run);
  await holdForSentinel(run);
  await bring(builtIn('sys/'), policies);
  holdForDefaultPolicy(run);
  const mounts = await bringMounts(builtIn('sys/'));
  // Before the auth methods can log anybody in: a first login would make a second entity.
  await bring(builtIn('identity/'), identity);
  await holdForIdentity(run);
  await holdForMfa(run);
  for (const { place, sections } of mounts) await bring(place, sections);
  // Last, because quotas and audit devices would slow the run.
  await bring(builtIn('sys/'), serverSettings);
}

async function bring(place: Place, sections: Sections): Promise<void> {
  if (isExcluded(place, place.mount)) return;
  const refused: (readonly Refused[])[] = [];
  await place.report.attempt(place.mount, async () => {
    for await (const section of sections(place)) {
      const again = await reconcile(place, section);
      if (section.restrictsMount) {
        await settle(again);
        const [missing] = place.report.missingBelow(place.mount + (section.folder || section.kind));
        if (missing !== undefined) place.holds.hold(place.mount, missing);
      } else {
        refused.push(again);
      }
    }
  });
  await settle(refused.flat());
}

/** The UUID of the mount `sys/` belongs to one namespace of one set of data, at whatever address it is served. */
async function originOf(server: Server): Promise<string> {
  const status = await server.read('sys/seal-status');
  if (status?.get('sealed') === true) throw new RequestError('the server is sealed');
  const uuid = textOf(mapOf((await server.read('sys/mounts'))?.get('sys/')).get('uuid'));
  if (uuid === '') throw new RequestError('the response contains no mount table');
  return uuid;
}

/** False also for release 0.1.0, and for a token without sudo. */
async function isHoldfast(server: Server): Promise<boolean> {
  try {
    return (await server.read(EMPTY_JOURNAL)) !== undefined;
  } catch (error) {
    if (!(error instanceof ItemFailure)) throw error;
    return false;
  }
}

async function check({ source, target, origin, readsRaw, isDry }: Run): Promise<void> {
  if ((await originOf(target)) === origin)
    throw new Failure(1, '-source-address and -address point to the same cluster.');
  // An older server would take a role, and ignore the restrictions that it does not know.
  if (!(await target.read(EMPTY_JOURNAL))?.get('refuses_unsupported_fields')) {
    throw new Failure(
      2,
      'The server at -address lacks sys/import, or has that of version 0.1.0. Set VAULT_ADDR to the new server, and upgrade it if it is older than this command.',
    );
  }
  if (readsRaw && (await source.list('sys/raw/core')).length === 0) {
    throw new Failure(
      2,
      `sys/raw is disabled on the source server. Start it with raw_storage_endpoint = true, or omit -source-raw.\n${RAW_OF_HOLDFAST}`,
    );
  }
  const journal = await new Journal(target, [origin]).load();
  if (journal.entries.has('raw') && !readsRaw) {
    throw new Failure(
      1,
      'An earlier run used -source-raw. Use it again, or this run would replace configurations and lose their passwords.',
    );
  }
  if (readsRaw && !isDry && !journal.entries.has('raw')) await journal.record([['raw', BEGUN]]);
}
