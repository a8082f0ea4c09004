/**
 * Responses that list whole mount tables. Small tables are read in the request's transaction. Large ones are read outside it in
 * steps and serialized straight to bytes, because enumerating an object of 100,000 fields would block the thread for too long.
 */

import type { Endpoint } from '@holdfast/api';
import { type Bytes, concat, concatInSteps, text, utf8 } from '../../base/bytes.ts';
import { ENTRY_BYTES_MAX } from '../../base/limits.ts';
import { sameNamespace } from '../../base/namespace.ts';
import { paceOf, runPaced } from '../../base/pace.ts';
import { Refusal } from '../../base/refusal.ts';
import type { Context, Handler } from '../../model/logical/context.ts';
import { type ExternalContext, withExternalCall } from '../../model/logical/external-call.ts';
import type { Json, Request, Response } from '../../model/logical/request.ts';
import type { CatalogEntry } from '../../model/mounts/external-plugins.ts';
import { isHidden } from '../../model/mounts/hidden.ts';
import type { MountEntry } from '../../model/mounts/mount.ts';
import { runningPlugin } from '../../model/mounts/plugin-choice.ts';
import type { MountSelection } from '../../model/mounts/sort-orders.ts';
import { smallTable } from '../../model/mounts/stored-table.ts';
import type { MountTable } from '../../model/mounts/table.ts';
import { eachMount } from '../../model/mounts/walk.ts';
import { envelope } from '../kernel/response/envelope.ts';

export type Listing = {
  /**
   * One table, whose mounts are the fields of `data` and are repeated at the top level; or several tables by their names in
   * `data`.
   */
  readonly tables: MountTable | Readonly<Record<string, MountTable>>;
  /** Must include every mount that `shown` shows. If absent, all mounts are read. */
  readonly selection?: MountSelection;
  /** Undefined leaves the mount out. */
  readonly shown: (mount: MountEntry, running: CatalogEntry | undefined) => Json | undefined;
};

type ListingInput = { readonly listing: Listing; readonly request: Request };

/** The number of characters that are encoded to bytes at a time. */
const PART_CHARACTERS: number = 32 * 1024;

/** Builds a handler that lists the mount tables that `listingOf` describes. */
export function mountListing<E extends Endpoint>(listingOf: (call: Context<E>) => Listing): Handler<E> {
  return withExternalCall<E, ListingInput, Response>({
    tryLocal: (call) => smallResponse(call, listingOf(call)),
    prepare: async (call) => ({ listing: listingOf(call), request: call.request }),
    call: largeResponse,
    handle: async (_call, response) => response,
  });
}

type Reader = Pick<Context, 'tx' | 'env'>;

async function smallResponse(call: Reader, listing: Listing): Promise<Response | undefined> {
  if (typeof listing.tables === 'string') {
    const data = await smallFields(call, listing.tables, listing);
    return data && { data, topLevel: true };
  }
  const data: Record<string, Json> = {};
  for (const [name, table] of Object.entries(listing.tables)) {
    const fields = await smallFields(call, table, listing);
    if (fields === undefined) return undefined;
    data[name] = fields;
  }
  return { data };
}

async function smallFields(
  { tx, env }: Reader,
  table: MountTable,
  { shown }: Listing,
): Promise<Json | undefined> {
  const pace = paceOf(env);
  const mounts = await smallTable(tx, table);
  if (mounts === undefined) return undefined;
  const fields: Record<string, Json> = {};
  for (const mount of mounts.filter(({ namespace }) => sameNamespace(namespace, tx.namespace))) {
    const info = (await isHidden(tx, mount))
      ? undefined
      : shown(mount, mount.plugin && (await runningPlugin(tx, mount)));
    if (info !== undefined) fields[mount.path] = info;
    await pace();
  }
  return fields;
}

async function largeResponse(
  { listing, request }: ListingInput,
  external: ExternalContext,
): Promise<Response> {
  const topLevel = typeof listing.tables === 'string';
  const fields = await writtenData(external, listing);
  const data = [utf8('{'), ...fields, utf8('}')];
  if (data.reduce((bytes, part) => bytes + part.length, 0) <= ENTRY_BYTES_MAX) {
    return { data: JSON.parse(text(concat(...data))), ...(topLevel && { topLevel }) };
  }
  // A wrapped response must fit in one entry, and the kernel sends raw bytes unchanged.
  if (request.wrapTtlMs)
    throw new Refusal(413, `a response of more than ${ENTRY_BYTES_MAX} bytes cannot be wrapped`);
  const topLevelFields = topLevel ? [...fields, utf8(',')] : [];
  const parts = [
    utf8('{'),
    ...topLevelFields,
    utf8('"data":'),
    ...data,
    utf8(`,${restOfEnvelope(request)}}\n`),
  ];
  return {
    raw: {
      contentType: 'application/json',
      bytes: await runPaced(concatInSteps(parts), paceOf(external.env)),
    },
  };
}

/** The fields of `data` as JSON, without the braces around them. */
async function writtenData(external: ExternalContext, listing: Listing): Promise<readonly Bytes[]> {
  if (typeof listing.tables === 'string') return writtenMounts(external, listing.tables, listing);
  let parts: readonly Bytes[] = [];
  for (const [name, table] of Object.entries(listing.tables)) {
    const opening = utf8(`${parts.length === 0 ? '' : ','}${JSON.stringify(name)}:{`);
    parts = [...parts, opening, ...(await writtenMounts(external, table, listing)), utf8('}')];
  }
  return parts;
}

async function writtenMounts(
  { env, readAll, signal }: ExternalContext,
  table: MountTable,
  { selection, shown }: Listing,
): Promise<readonly Bytes[]> {
  const parts: Bytes[] = [];
  let part = '';
  let separator = '';
  for await (const mount of eachMount({ read: readAll }, paceOf(env), table, selection)) {
    if (signal.aborted) throw signal.reason;
    const info = shown(mount, mount.plugin && (await readAll((tx) => runningPlugin(tx, mount))));
    if (info === undefined) continue;
    part += `${separator}${JSON.stringify(mount.path)}:${JSON.stringify(info)}`;
    separator = ',';
    if (part.length < PART_CHARACTERS) continue;
    parts.push(utf8(part));
    part = '';
  }
  return [...parts, utf8(part)];
}

/** The fields of the envelope besides `data`, as JSON. */
function restOfEnvelope(request: Request): string {
  const whole = envelope({
    requestId: request.id,
    response: {},
    auth: undefined,
    leaseId: '',
    leaseSeconds: 0,
    renewable: false,
    warnings: request.warnings ?? [],
    mountType: 'system',
  });
  return JSON.stringify({ ...whole, data: undefined }).slice(1, -1);
}
