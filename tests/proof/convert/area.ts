/** What snapshot.test.ts asks of each file in `areas/`. All areas share one source, so each names its mounts after itself. */
import assert from 'node:assert/strict';
import type { Cleanup, Site } from '../../acceptance/site.ts';
import type { SourceName } from './source.ts';

/** By name. They run in order, after the source has stopped and Holdfast has restarted at its address. */
export type Checks = Readonly<Record<string, (target: Site) => Promise<void>>>;

export type Area = (
  source: Site,
  context: { readonly name: SourceName; readonly t: Cleanup },
) => Promise<Checks>;

/**
 * Reads `paths` on the source now, and gives the check that Holdfast answers the same. Fields that
 * only Holdfast shows, and those named in `except`, are not compared, and all empty values are equal.
 */
export async function sameReads(
  source: Site,
  paths: readonly string[],
  except: readonly string[] = [],
): Promise<(target: Site) => Promise<void>> {
  const before = new Map<string, unknown>();
  for (const path of paths)
    before.set(path, (await source.must('GET', path)).data ?? assert.fail(`${path} has no data`));
  return async (target) => {
    const found: string[] = [];
    for (const [path, data] of before) {
      const { status, json, text } = await target.call('GET', path);
      found.push(
        ...(status === 200 ? differences(path, data, json.data, except) : [`${path}: ${status} ${text}`]),
      );
    }
    assert.deepEqual(found, []);
  };
}

function differences(
  at: string,
  theirs: unknown,
  ours: unknown,
  except: readonly string[],
): readonly string[] {
  if (theirs === ours || (isEmpty(theirs) && isEmpty(ours))) return [];
  const hasSameLength = !Array.isArray(theirs) || (Array.isArray(ours) && theirs.length === ours.length);
  if (typeof theirs === 'object' && theirs !== null && !isEmpty(theirs) && hasSameLength) {
    return Object.entries(theirs).flatMap(([name, value]) =>
      except.includes(name) ? [] : differences(`${at} ${name}`, value, Object(ours)[name], except),
    );
  }
  return [`${at}: ${JSON.stringify(theirs)} became ${JSON.stringify(ours)}`];
}

function isEmpty(value: unknown): boolean {
  return !value || (typeof value === 'object' && Object.keys(value).length === 0);
}
