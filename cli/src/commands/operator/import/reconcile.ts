/**
 * Synchronizes a section (the items of one kind) from the source server to this server during an import. The journal of earlier
 * runs says on which server an item changed since the last run:
 *
 *   source            this server    outcome
 *   unchanged         anything       left alone; -overwrite restores the source's version
 *   changed, deleted  unchanged      written, deleted
 *   changed, deleted  changed        conflict: left alone, unless -overwrite
 */
import type { TreeMap } from '../../../output/tree.ts';
import { BEGUN, type Entry, fingerprint, Journal, newSalt } from './journal.ts';
import { inParallel } from './parallel.ts';
import type { Change } from './report.ts';
import { type ImportContext, type Item, isExcluded, type Section } from './section.ts';
import { Conflict, ItemFailure } from './server.ts';

/**
 * The number of items whose journal entries are written together. Each is first recorded as `BEGUN`, so that the next run
 * recognizes an interrupted write as its own.
 */
const BATCH_MAX = 128;

type Work = { readonly place: ImportContext; readonly section: Section; readonly journal: Journal };

/** One change to apply. Without an item it is a deletion. */
type Step = {
  readonly name: string;
  readonly change: Change;
  readonly item: Item | undefined;
  readonly present: TreeMap | undefined;
};

/** A step that the target refused. It may succeed once another item has been imported, or has released its name. */
export type Refused = Step & { readonly work: Work; readonly reason: string };

/** Imports the items of a section, and returns the steps that the target refused, for a retry. */
export async function reconcile(context: ImportContext, section: Section): Promise<readonly Refused[]> {
  const path = context.mount + section.folder;
  const whole = context.mount + (section.folder || (section.kind ?? ''));
  if (isExcluded(context, whole)) return [];
  const names = await context.report.attempt(whole, section.names);
  if (names === undefined) return [];
  const journal = new Journal(context.target, [
    context.origin,
    context.uuid ?? '',
    section.folder,
    section.kind ?? '',
  ]);
  const work = { place: context, section, journal: await journal.load() };
  const sourceNames = new Set(names);
  const gone = [...journal.entries.keys()].filter((name) => !sourceNames.has(name));
  const refused: Refused[] = [];
  for (const all of [gone, names]) {
    for (let at = 0; at < all.length; at += BATCH_MAX) {
      context.report.progress(`${path}: ${at} of ${all.length}`);
      const batch = all.slice(at, at + BATCH_MAX).filter((name) => !isExcluded(context, path + name));
      const steps = await inParallel(batch, (name) =>
        context.report.attempt(path + name, () => plan(work, name, sourceNames.has(name))),
      );
      refused.push(
        ...(await runSteps(
          work,
          steps.filter((step) => step !== undefined),
        )),
      );
    }
  }
  return refused;
}

/** Retries refused steps for as long as one of them succeeds, and reports the rest. */
export async function retryRefused(refused: readonly Refused[]): Promise<void> {
  const still: Refused[] = [];
  for (const step of refused) still.push(...(await runSteps(step.work, [step])));
  if (still.length < refused.length) return retryRefused(still);
  for (const { work, name, reason } of still) work.place.report.fail(pathOf(work, name), reason);
}

async function plan(work: Work, name: string, isOnSource: boolean): Promise<Step | undefined> {
  const { place: context, section, journal } = work;
  if (isOnSource) context.holds.check(pathOf(work, name));
  const item = isOnSource ? await section.load(name) : undefined;
  if (isOnSource && item === undefined) return undefined;
  const known = journal.entries.get(name);
  const salt = known?.salt ?? '';
  const source = fingerprint(salt, item?.content);
  const path = pathOf(work, name);
  if (known?.source === source && !context.overwrites)
    return void context.report.count(context.mount, path, 'unchanged');
  const present = await presentOf(work, name);
  const target = fingerprint(salt, present);
  if (known?.source === source && known.target === target)
    return void context.report.count(context.mount, path, 'unchanged');
  const isUntouched = known
    ? [target, BEGUN.target].includes(known.target)
    : present === undefined || section.isBuiltIn?.(name);
  const sourceWins = context.overwrites || (item === undefined && section.holdsCredentials);
  const isConflict = !isUntouched && source !== target && !sourceWins;
  const planned = { content: item?.content, present, wasImported: known !== undefined, isConflict };
  for (const guard of context.guards)
    if (await guard.keeps(path, planned)) return void context.report.count(context.mount, path, 'unchanged');
  if (isConflict) {
    throw new Conflict(
      `${known ? 'both servers changed it' : 'it already exists on this server'}; use -overwrite to take the source server's version`,
    );
  }
  return { name, item, present, change: item === undefined ? 'deleted' : known ? 'updated' : 'created' };
}

async function runSteps(work: Work, steps: readonly Step[]): Promise<readonly Refused[]> {
  const { place: context, journal } = work;
  const count = ({ name, change }: Step): void =>
    context.report.count(context.mount, pathOf(work, name), change);
  const refused: Refused[] = [];
  if (context.isDry) {
    steps.forEach(count);
    return refused;
  }
  await journal.record(steps.map(({ name }) => [name, BEGUN]));
  const entries = await inParallel(steps, async (step): Promise<readonly [string, Entry | undefined]> => {
    const salt = newSalt();
    try {
      const entry = await apply(work, step, salt);
      count(step);
      return [step.name, entry];
    } catch (error) {
      if (!(error instanceof ItemFailure)) throw error;
      refused.push({ ...step, work, reason: error.message });
      // The item may be partly written. The next run tries again, unless an operator repairs it here meanwhile.
      return [step.name, { ...BEGUN, salt, target: fingerprint(salt, await presentOf(work, step.name)) }];
    }
  });
  await journal.record(entries);
  return refused;
}

async function apply(work: Work, { name, item, present }: Step, salt: string): Promise<Entry | undefined> {
  if (item !== undefined) {
    await item.write(present);
    return {
      salt,
      source: fingerprint(salt, item.content),
      target: fingerprint(salt, await presentOf(work, name)),
    };
  }
  if (present !== undefined)
    await (work.section.remove?.(name) ?? work.place.target.delete(pathOf(work, name)));
  return undefined;
}

async function presentOf(work: Work, name: string): Promise<TreeMap | undefined> {
  if (work.place.uuid === undefined) return undefined;
  return work.section.present?.(name) ?? work.place.target.read(pathOf(work, name));
}

function pathOf({ place: context, section }: Work, name: string): string {
  return context.mount + section.folder + name;
}
