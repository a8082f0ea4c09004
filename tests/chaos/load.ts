/** The clients of fault scenarios. They write secrets, create and revoke tokens, and record each request in a history. */

import type { Cleanup, Site } from '../../tools/cluster/builder.ts';
import { Load } from '../../tools/cluster/load.ts';
import type { Event, History } from './history.ts';
import { Random } from './random.ts';
import { Wire } from './wire.ts';

/** The cluster that clients send to, and its client address. */
export type Target = {
  readonly name: string;
  readonly site: Site;
  readonly clients: { readonly address: string };
};

export type LoadOptions = {
  /** First part of every path; no two loads of a run share one. */
  readonly name: string;
  /** Closed-loop clients. */
  readonly clients?: number;
  /** Requests per second of one open-loop client besides; 0 is none. */
  readonly rate?: number;
  /** The maximum number of that client's requests in flight. */
  readonly waitingMax?: number;
  /** Share of tokens created and revoked among all requests. */
  readonly tokens?: number;
  /** Reads the head of the WAL before and after each request, so that its index is known. */
  readonly indexed?: boolean;
};

/** The maximum number of an open-loop client's requests in flight. */
const OPEN_LOOP_WAITING_MAX = 64;
/** After a failure, so that an unreachable server is not flooded. */
const RETRY_MS = 20;

export function startLoad(
  world: Cleanup,
  place: Target,
  history: History,
  seed: number,
  options: LoadOptions,
): Load {
  const { name, clients = 2, rate = 0, waitingMax = OPEN_LOOP_WAITING_MAX, tokens = 0, indexed } = options;
  const random = new Random(seed);
  const wire = new Wire({ address: place.clients.address, caFile: place.site.node.tls.caFile });
  const load = new Load(world, [wire]);
  const liveTokens: string[] = [];
  let count = 0;

  const head = async (): Promise<number | undefined> => {
    if (!indexed) return undefined;
    const answer = await wire.call('GET', 'sys/replication/dr/status', '').catch(() => undefined);
    return answer?.status === 200 ? answer.json.data.last_wal : undefined;
  };
  /** Returns whether it was acknowledged. */
  const post = async (path: string, body: object, kind: Event['kind'], subject = '', value = '') => {
    const after = await head();
    const { outcome, answer } = await load.ask(wire.call('POST', path, place.site.rootToken, body));
    const isDone = outcome === 'acknowledged';
    const created = kind === 'token' && isDone ? answer?.json.auth.client_token : undefined;
    if (created !== undefined) liveTokens.push(created);
    const upTo = isDone ? await head() : undefined;
    history.add({ kind, subject: created ?? subject, value, place: place.name, outcome, after, upTo });
    return isDone;
  };
  const once = (): Promise<boolean> => {
    const [dice, number] = [random.next(), count++];
    if (dice < tokens / 2) return post('auth/token/create', { policies: ['default'], ttl: '1h' }, 'token');
    const token = dice < tokens ? liveTokens.shift() : undefined;
    if (token !== undefined) return post('auth/token/revoke', { token }, 'revoke', token);
    const [path, value] = [`${name}/${number}`, `${name} ${number} ${dice}`];
    return post(`secret/data/${path}`, { data: { value } }, 'put', path, value);
  };

  load.repeat(async () => (await once()) || load.rest(RETRY_MS), clients);
  return rate > 0 ? load.every(1000 / rate, once, waitingMax) : load;
}
