/**
 * Distinguishes a copy of a single node from the original. Such a node has no peer to query and may have no cluster port open, so
 * its directory records where it last ran. When it starts anywhere else, it first queries that API address. If nothing responds
 * there, it is not treated as a copy.
 */
import { readFile, rm, writeFile } from 'node:fs/promises';
import { hostname, networkInterfaces } from 'node:os';
import { join, resolve } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { isObject, messageOf } from '@holdfast/api/values';
import { text } from '@holdfast/core/base/bytes';
import type { Log } from '@holdfast/core/base/env';
import { Mutex } from '@holdfast/core/base/mutex';

export const LAST_RUN_FILE = 'last-run.json';
const REQUEST_MS_MAX = 3000;
/** An unchanged address may lead to this process, which does not respond until it has started. */
const OWN_ADDRESS_MS_MAX = 1000;
const REPLY_BYTES_MAX = 64 * 1024;

type RunLocation = { readonly apiAddress: string; readonly machine: string };
type Run = RunLocation & { readonly clusterId: string };

export class LastRun {
  readonly #path: string;
  readonly #here: RunLocation;
  readonly #log: Log;
  readonly #writing = new Mutex();
  #stored: Run | undefined;

  static async read(folder: string, apiAddress: string, log: Log): Promise<LastRun> {
    const lastRun = new LastRun(folder, apiAddress, log);
    lastRun.#stored = await storedRun(lastRun.#path);
    return lastRun;
  }

  private constructor(folder: string, apiAddress: string, log: Log) {
    this.#path = join(folder, LAST_RUN_FILE);
    this.#here = { apiAddress, machine: [hostname(), ...ownAddresses(), resolve(folder)].join(' ') };
    this.#log = log;
  }

  /** Checks whether the original is still running, and returns the evidence for the operator. An ordinary restart sends no query. */
  async findOriginal(): Promise<string | undefined> {
    if (this.#stored === undefined) return undefined;
    const { clusterId, ...lastLocation } = this.#stored;
    if (isDeepStrictEqual(lastLocation, this.#here)) return undefined;
    const msMax = lastLocation.apiAddress === this.#here.apiAddress ? OWN_ADDRESS_MS_MAX : REQUEST_MS_MAX;
    const found = await clusterIdAt(lastLocation.apiAddress, msMax).catch(() => undefined);
    return found === clusterId ? `the original node is running at ${lastLocation.apiAddress}` : undefined;
  }

  /** Records this run. Undefined deletes the file. It never rejects, and a failed write is repeated by the next call. */
  record(clusterId: string | undefined): Promise<void> {
    return this.#writing.run(async () => {
      const run = clusterId === undefined ? undefined : { ...this.#here, clusterId };
      if (isDeepStrictEqual(run, this.#stored)) return;
      try {
        if (run === undefined) await rm(this.#path, { force: true });
        else await writeFile(this.#path, JSON.stringify(run), { mode: 0o600, flush: true });
        this.#stored = run;
      } catch (error) {
        this.#log.write('debug', `could not write ${LAST_RUN_FILE}; retrying`, { reason: messageOf(error) });
      }
    });
  }
}

/** A damaged file counts as none, and is written again. */
async function storedRun(path: string): Promise<Run | undefined> {
  const found: unknown = await readFile(path, 'utf8')
    .then(JSON.parse)
    .catch(() => undefined);
  if (!isObject(found)) return undefined;
  const { apiAddress, machine, clusterId } = found;
  return typeof apiAddress === 'string' && typeof machine === 'string' && typeof clusterId === 'string'
    ? { apiAddress, machine, clusterId }
    : undefined;
}

/** This machine's IP addresses. An image of a machine keeps its host name, but not these. A sandbox may refuse to list them. */
function ownAddresses(): readonly string[] {
  try {
    return Object.values(networkInterfaces())
      .flatMap((addresses = []) => addresses.map(({ address }) => address))
      .sort();
  } catch {
    return [];
  }
}

async function clusterIdAt(apiAddress: string, msMax: number): Promise<unknown> {
  const url = new URL('/v1/sys/seal-status', apiAddress);
  const { exchange } = await import('../outside/exchange.ts');
  const reply = await exchange(
    {
      method: 'GET',
      url,
      headers: { 'x-vault-request': 'true' },
      // A server has no CA for its own listener. The request has no secret, and the response can only restrict this node.
      tls: url.protocol === 'https:' ? { skipVerify: true } : undefined,
      replyBytesMax: REPLY_BYTES_MAX,
      isDirect: true,
    },
    AbortSignal.timeout(msMax),
  );
  const status = JSON.parse(text(reply.body));
  return status.isolated_copy === true ? undefined : status.cluster_id;
}
