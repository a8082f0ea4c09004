/** Compares a sample of reads on this cluster, before it stops serving, with those on the target. The responses stay in memory. */
import { isDeepStrictEqual } from 'node:util';
import type { ExportCheck } from '@holdfast/api/export-status';
import { isObject } from '@holdfast/api/values';
import type { Client } from '../../../client/client.ts';
import { ApiError } from '../../../client/errors.ts';
import { RequestError } from '../../../failure.ts';

/** The result of verifying an export. It names paths and fields, never values. */
export type Verification = {
  readonly compared: number;
  readonly differences: readonly string[];
  readonly unread: readonly string[];
};

/** The result of one read. Status 0 means no response. */
export type Reading = { readonly status: number; readonly data?: unknown };

const CONCURRENCY = 8;
const TIME = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d/;
/** Each server rounds times in its own way, ms. */
const TIME_TOLERANCE_MS = 1000;

/** Performs the read of each check on `server`, and returns the results in the same order. */
export async function readAll(server: Client, checks: readonly ExportCheck[]): Promise<readonly Reading[]> {
  const client = server.with({ transport: { ...server.settings.transport, keepsAlive: true } });
  const readings: Reading[] = [];
  const queue = checks.entries();
  const work = async () => {
    for (const [at, check] of queue) readings[at] = await read(client, check);
  };
  await Promise.all(Array.from({ length: CONCURRENCY }, work));
  return readings;
}

/**
 * Compares this cluster's results (`ours`) with the target's (`theirs`). A check that this cluster could not read is listed as
 * `unread`.
 */
export function compare(
  checks: readonly ExportCheck[],
  ours: readonly Reading[],
  theirs: readonly Reading[],
): Verification {
  const [differences, unread]: [string[], string[]] = [[], []];
  for (const [at, check] of checks.entries()) {
    const [expected = { status: 0 }, found = { status: 0 }] = [ours[at], theirs[at]];
    const path = check.namespace + check.path;
    if (expected.status !== 200 && expected.status !== 404) unread.push(path);
    else if (found.status !== expected.status)
      differences.push(
        `${path}: ${found.status === 0 ? 'no answer' : `status ${found.status}`} instead of ${expected.status}`,
      );
    else {
      const fields = differingFields(check, expected.data, found.data);
      if (fields.length > 0) differences.push(`${path}: ${fields.join(', ')}`);
    }
  }
  return { compared: checks.length - unread.length, differences, unread };
}

async function read(client: Client, { namespace, path }: ExportCheck): Promise<Reading> {
  try {
    const query = path.endsWith('/') ? { list: 'true' } : {};
    const { body } = await client.inNamespace(namespace).request('GET', path, { query });
    return { status: 200, data: body === '' ? undefined : JSON.parse(body).data };
  } catch (error) {
    if (!(error instanceof RequestError || error instanceof SyntaxError)) throw error;
    return { status: error instanceof ApiError ? error.status : 0 };
  }
}

/**
 * Returns the names of the fields that differ. For a client's own document it returns only "its content", because its field names
 * may be confidential.
 */
function differingFields({ except, exact }: ExportCheck, ours: unknown, theirs: unknown): readonly string[] {
  if (!isObject(ours) || !isObject(theirs)) return isAlike(ours, theirs, except) ? [] : ['its content'];
  if (exact) {
    const kept = (data: object) =>
      Object.fromEntries(Object.entries(data).filter(([name]) => !except.includes(name)));
    return isDeepStrictEqual(kept(ours), kept(theirs)) ? [] : ['its content'];
  }
  return Object.keys(ours).filter(
    (name) =>
      Object.hasOwn(theirs, name) && !except.includes(name) && !isAlike(ours[name], theirs[name], except),
  );
}

/** Compares two values, treating all empty values as equal and ignoring the order of lists. */
function isAlike(ours: unknown, theirs: unknown, except: readonly string[]): boolean {
  if (ours === theirs || (isEmpty(ours) && isEmpty(theirs))) return true;
  if (typeof ours === 'string' && typeof theirs === 'string')
    return TIME.test(ours)
      ? Math.abs(Date.parse(ours) - Date.parse(theirs)) <= TIME_TOLERANCE_MS
      : ours.trim() === theirs.trim();
  if (Array.isArray(ours) && Array.isArray(theirs)) {
    if (ours.length !== theirs.length) return false;
    const [sorted, others] = [ours.toSorted(), theirs.toSorted()];
    return sorted.every((one, at) =>
      isObject(one) ? others.some((other) => isAlike(one, other, except)) : isAlike(one, others[at], except),
    );
  }
  if (!isObject(ours) || !isObject(theirs) || isEmpty(ours) || isEmpty(theirs)) return false;
  return differingFields({ namespace: '', path: '', except, exact: false }, ours, theirs).length === 0;
}

function isEmpty(value: unknown): boolean {
  return !value || (typeof value === 'object' && Object.keys(value).length === 0);
}
