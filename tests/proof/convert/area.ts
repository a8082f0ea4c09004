/**
 * What snapshot.test.ts and export.test.ts require of each file in `areas/`. All areas share one source, so each names its mounts
 * after itself.
 */
import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import type { ConversionFinding } from '@holdfast/api/conversion-report';
import type { ExportReport } from '@holdfast/api/export-status';
import type { Cleanup, Site } from '../../../tools/cluster/builder.ts';
import type { SourceName } from './source.ts';

/** Checks by name. They run in order, after the source has stopped and the server with its data has restarted at its address. */
export type Checks = Readonly<Record<string, (target: Site) => Promise<void>>>;

type Context = { readonly name: SourceName; readonly t: Cleanup };

/** In an export, `name` is the target. The source is that product too, or Holdfast. */
type Export = {
  readonly origin: 'peer' | 'holdfast';
  /** Gives the text of a token to the export. In `areas/`, every token in a response is given. */
  keep(token: string): void;
  report(): ExportReport;
};

export type Area = (source: Site, context: Context & { readonly exported?: Export }) => Promise<Checks>;
export type ExportArea = (source: Site, context: Context & { readonly exported: Export }) => Promise<Checks>;

export function areasIn(folder: string): readonly string[] {
  return readdirSync(new URL(folder, import.meta.url)).map((file) => file.replace(/\.ts$/, ''));
}

/** Returns the items that the environment variable names, or else `byDefault`. */
export function selected<T extends string>(
  variable: string,
  all: readonly T[],
  byDefault: readonly T[] = all,
): readonly T[] {
  const names = process.env[variable]?.split(',');
  return (
    names?.map(
      (name) => all.find((one) => one === name) ?? assert.fail(`${variable} takes ${all.join(', ')}`),
    ) ?? byDefault
  );
}

/** The texts of the findings that name `path`; '' without one. */
export function findingAt(findings: readonly ConversionFinding[], path: string): string {
  return findings.flatMap(({ paths, text }) => (paths.includes(path) ? [text] : [])).join('\n');
}

/**
 * Reads `paths` on the source now, and returns a check that Holdfast responds the same. Fields that only Holdfast shows, and
 * those named in `except`, are not compared, and all empty values are equal.
 */
export async function sameReads(
  source: Site,
  paths: readonly string[],
  except: readonly string[] = [],
): Promise<(target: Site) => Promise<void>> {
  const before = new Map<string, unknown>();
  for (const path of paths) before.set(path, (await source.read(path)) ?? assert.fail(`${path} has no data`));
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
