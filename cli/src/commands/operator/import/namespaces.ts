/**
 * Imports child namespaces from the source, a Vault or OpenBao server. Each namespace is an item of its parent, and its contents
 * are imported by a `Run` of their own. Journals, which the target stores, record what earlier runs imported from each origin.
 */
import { mapOf, textOf } from '../../../output/tree.ts';
import { pick } from './fields.ts';
import { BEGUN, Journal } from './journal.ts';
import { storageOf } from './raw-storage.ts';
import { reconcile, retryRefused } from './reconcile.ts';
import {
  excludedBelow,
  excludedHere,
  type ImportContext,
  type Item,
  isExcluded,
  type Run,
} from './section.ts';
import { ItemFailure, type Server } from './server.ts';

const FOLDER = 'sys/namespaces/';

/** Creates the child namespaces. Returns the names, with their slashes, of those whose contents can be imported. */
export async function importNamespaces(sys: ImportContext): Promise<readonly string[]> {
  const { source, target, report } = sys;
  const found: string[] = [];
  const context = { ...sys, excluded: excludedHere(sys).flatMap((path) => [path, FOLDER + path]) };
  const refused = await reconcile(context, {
    folder: 'namespaces/',
    async names() {
      for (const name of await source.list(FOLDER)) found.push(name);
      return found;
    },
    load: (name) => itemOf(sys, name),
    async present(name) {
      const shown = await target.read(FOLDER + name);
      return shown && pick(shown, ['custom_metadata']);
    },
    async remove(name) {
      if (!sys.overwrites)
        throw new ItemFailure(
          'the namespace no longer exists on the source server; delete it here, or use -overwrite',
        );
      await deleteTree(target, name);
    },
  });
  await retryRefused(refused);
  return found.filter((name) => {
    if (isExcluded(context, FOLDER + name)) return false;
    if (!report.isMissing(FOLDER + name) && !report.isConflict(FOLDER + name)) return true;
    return report.fail(
      name,
      'its contents and descendants were not imported, because the namespace itself failed',
    );
  });
}

/** Returns the run for the contents of the child namespace `name`. Throws ItemFailure. */
export async function runBelow(parent: Run, name: string): Promise<Run> {
  const source = parent.source.below(name);
  const isPlanned = (await parent.target.read(FOLDER + name)) === undefined;
  if (isPlanned && !parent.isDry)
    throw new ItemFailure(
      'its contents require the namespace; -overwrite creates a namespace again that was deleted here',
    );
  const report = parent.report.below(name);
  const run: Run = {
    ...parent,
    source,
    target: isPlanned ? parent.target.planned() : parent.target.below(name),
    isPlanned,
    report,
    holds: parent.holds.below(report),
    guards: [],
    excluded: excludedBelow(parent, name),
    origin: await originOf(source),
    storage: parent.readsRaw ? await storageOf(source) : undefined,
  };
  await requireSameOrigin(run, parent.origin);
  await requireRawIfUsedBefore(run);
  return run;
}

/** Returns a namespace's origin: the UUID of its `sys/` mount, which identifies one namespace of one data set at any address. */
export async function originOf(server: Server): Promise<string> {
  const system = mapOf((await server.read('sys/mounts'))?.get('sys/'));
  const uuid = textOf(system.get('uuid'));
  if (uuid === '') throw new ItemFailure('the response contains no mount table');
  // A server without namespaces ignores the header.
  if (server.namespace !== '' && system.get('type') !== 'ns_system')
    throw new ItemFailure(`the namespace ${server.namespace} does not exist`);
  return uuid;
}

/** Throws ItemFailure when an earlier run read sys/raw and this one does not. */
export async function requireRawIfUsedBefore({ target, origin, readsRaw, isDry }: Run): Promise<void> {
  const journal = await new Journal(target, [origin]).load();
  if (journal.entries.has('raw') && !readsRaw)
    throw new ItemFailure(
      'An earlier run used -source-raw. Use it again, or this run would replace configurations and lose their passwords.',
    );
  if (readsRaw && !isDry && !journal.entries.has('raw')) await journal.record([['raw', BEGUN]]);
}

/**
 * Throws ItemFailure if the namespace was deleted and created again on the source. It would get new journals, so the copies of
 * its former items would never be deleted.
 */
async function requireSameOrigin({ target, origin, isDry }: Run, parentOrigin: string): Promise<void> {
  const journal = await new Journal(target, [parentOrigin, 'child']).load();
  const known = journal.entries.get('origin')?.source;
  if (known !== undefined && known !== origin)
    throw new ItemFailure(
      'the namespace was deleted and created again on the source server; delete it here, then use -overwrite',
    );
  if (known === undefined && !isDry) await journal.record([['origin', { ...BEGUN, source: origin }]]);
}

async function itemOf({ source, target }: ImportContext, name: string): Promise<Item> {
  const shown = mapOf(await source.read(FOLDER + name));
  if (shown.get('locked') === true)
    throw new ItemFailure(
      'the namespace is locked on the source server, so it cannot be read; unlock it there',
    );
  // Vault does not show a namespace's lock, nor OpenBao its seal. Such a namespace must not be imported as an empty, open one.
  await originOf(source.below(name));
  const metadata = mapOf(shown.get('custom_metadata'));
  return {
    // The ID is included so that it never equals a namespace that was created here, whose administrators would get these secrets.
    content: { id: textOf(shown.get('id')), custom_metadata: metadata },
    write: () => target.write(FOLDER + name, { custom_metadata: metadata }),
  };
}

async function deleteTree(parent: Server, name: string): Promise<void> {
  const namespace = parent.below(name);
  for (const child of await namespace.list(FOLDER)) await deleteTree(namespace, child);
  await parent.delete(FOLDER + name);
}
