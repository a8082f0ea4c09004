/**
 * Writes on three Raft nodes while each secret has its own subscriber, beside a second cluster without subscribers. A machine's speed
 * varies within the time that a thousand sockets take to open, so the sockets stay open and the clusters take short turns. Halfway the
 * subscribers change clusters.
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { createSecureContext } from 'node:tls';
import { type Subscriber, subscriberAt } from '../../server/src/http/testing/events.ts';
import { until } from '../../tools/cluster/node.ts';
import { needBundledEtcd } from '../../tools/need.ts';
import { chosen, measurement } from '../measurement.ts';
import { atLeast, type Figure, median, percentile } from '../results/figure.ts';
import { warm } from '../rig/contest.ts';
import { writes } from '../rig/load.ts';
import { RaftCluster, raftOptions } from '../rig/raft.ts';
import { secretPath } from '../rig/secrets.ts';
import { Server } from '../rig/server.ts';
import { alternate } from '../rig/turns.ts';

const CASES = [
  { name: 'by filter', hasFilter: true, isSpread: false },
  { name: 'by policy', hasFilter: false, isSpread: false },
  { name: 'on all nodes', hasFilter: false, isSpread: true },
] as const;

const WARM_TURNS_MAX = 12;
const REWARM_TURNS = 2;
const ARRIVAL_MS_MAX = 30_000;

/** Messages are parsed after the turn, because the subscribers share their cores with the servers. */
type Watcher = Subscriber & { readonly versionBefore: number; readonly arrivals: readonly number[] };

export const events = measurement({
  about: 'KV writes on three Raft nodes with a subscriber for each secret, beside no subscribers',
  sizes: { subscribers: 1000, connections: 32, seconds: 2, rounds: 16 },
  prepare: needBundledEtcd,
  async measure(run, { subscribers, connections, seconds, rounds }) {
    const cases = chosen(run, CASES);
    const options = raftOptions(run);
    const write = (cluster: RaftCluster) =>
      cluster.load({ calls: writes(subscribers), connections, seconds });
    const warmUp = (cluster: RaftCluster, turns: number) => warm(() => write(cluster), run.tiny ? 0 : turns);
    const start = async () => {
      const cluster = await RaftCluster.around(
        run,
        await Server.withSecrets(run, subscribers, options),
        options,
      );
      await warmUp(cluster, WARM_TURNS_MAX);
      return cluster;
    };
    const [one, other] = [await start(), await start()];
    for (const { name, hasFilter, isSpread } of cases) {
      const halves: Figure[][] = [];
      for (const [watched, plain] of [
        [one, other],
        [other, one],
      ] as const) {
        run.say(`subscribers ${name}, half ${halves.length + 1} of 2`);
        const active = await watched.active();
        const tokens = await createTokens(active, subscribers, hasFilter);
        const watchers = await subscribe(active, isSpread ? watched.servers : [active], tokens, hasFilter);
        // The code of events is cold at first. Later, opening or closing the sockets leaves garbage and deoptimized code behind.
        await warmUp(watched, name === cases[0]?.name ? WARM_TURNS_MAX : REWARM_TURNS);
        await warmUp(plain, REWARM_TURNS);
        const figures: Figure[] = [];
        let count = 0;
        const tell = await alternate(
          { say: run.say, report: (figure) => figures.push(figure) },
          Math.ceil(rounds / 2),
          async () => {
            const served = await write(watched);
            count += served.count;
            return served;
          },
          { name: 'no subscribers', turn: () => write(plain) },
        );
        tell('perSecond', `KV write, subscribers ${name}`, '/s', atLeast(0.8, 'ratio'));
        tell('cpuUs', `KV write, subscribers ${name}: CPU`, 'µs');
        const delays = await finish(active, watchers);
        assert.ok(delays.length >= count, `${count} writes had ${delays.length} events`);
        figures.push(
          { name: `delivery ${name}: median`, unit: 'ms', samples: [median(delays)] },
          { name: `delivery ${name}: p99`, unit: 'ms', samples: [percentile(delays, 0.99)] },
        );
        halves.push(figures);
      }
      for (const [at, figure] of (halves[0] ?? []).entries())
        run.report(joined(figure, halves[1]?.[at] ?? assert.fail()));
    }
  },
});

function joined(first: Figure, second: Figure): Figure {
  const { samples, beside } = first;
  return {
    ...first,
    samples: [...samples, ...second.samples],
    beside: beside && { ...beside, samples: [...beside.samples, ...(second.beside?.samples ?? [])] },
  };
}

/** Each has a policy of its own. Where a filter selects the secret, that policy allows all secrets. */
async function createTokens(
  { client }: Server,
  count: number,
  hasFilter: boolean,
): Promise<readonly string[]> {
  const tokens: string[] = [];
  await client.many(count, async (n) => {
    const policy = `path "sys/events/subscribe/*" { capabilities = ["read"] }
path "${hasFilter ? 'secret/data/*' : secretPath(n)}" {
  capabilities          = ["read", "list", "subscribe"]
  subscribe_event_types = ["kv*"]
}`;
    await client.call('PUT', `sys/policies/acl/app-${n}`, { policy });
    tokens[n] = (
      await client.json('POST', 'auth/token/create-orphan', { policies: [`app-${n}`] })
    ).auth.client_token;
  });
  return tokens;
}

async function subscribe(
  active: Server,
  servers: readonly Server[],
  tokens: readonly string[],
  hasFilter: boolean,
): Promise<readonly Watcher[]> {
  const tls = {
    secureContext: createSecureContext({ ca: servers.map(({ node }) => readFileSync(node.tls.caFile)) }),
  };
  const watchers: Watcher[] = [];
  await active.client.many(tokens.length, async (n) => {
    const { node } = servers[n % servers.length] ?? active;
    const query = new URLSearchParams({
      json: 'true',
      ...(hasFilter && { filter: `data_path == "${secretPath(n)}"` }),
    });
    const subscriber = await subscriberAt(`${node.address}/v1/sys/events/subscribe/kv*?${query}`, {
      ...tls,
      headers: { 'x-vault-token': tokens[n] ?? '' },
      skipUTF8Validation: true,
    });
    const arrivals: number[] = [];
    subscriber.socket.on('message', () => arrivals.push(Date.now()));
    watchers[n] = { ...subscriber, arrivals, versionBefore: await versionOf(active, n) };
  });
  return watchers;
}

/** Closes the subscriptions, and returns each event's delay in ms. Throws unless each got exactly its secret's new versions, in order. */
async function finish(active: Server, watchers: readonly Watcher[]): Promise<readonly number[]> {
  const delays: number[] = [];
  await active.client.many(watchers.length, async (n) => {
    const { socket, closed, messages, arrivals, versionBefore } = watchers[n] ?? assert.fail();
    const count = (await versionOf(active, n)) - versionBefore;
    await until(
      () => `${secretPath(n)} has ${count} new versions, and ${messages.length} events`,
      async () => {
        if (socket.readyState !== socket.OPEN) assert.fail(`a subscription was closed: ${await closed}`);
        return messages.length === count;
      },
      ARRIVAL_MS_MAX,
    );
    for (const [at, message] of messages.entries()) {
      const { time, data } = JSON.parse(message);
      const { path, current_version: version } = data.event.metadata;
      assert.equal(`${path} ${version}`, `${secretPath(n)} ${versionBefore + at + 1}`);
      delays.push((arrivals[at] ?? Number.NaN) - Date.parse(time));
    }
    socket.close();
    await closed;
  });
  return delays;
}

async function versionOf({ client }: Server, secret: number): Promise<number> {
  return (await client.json('GET', secretPath(secret))).data.metadata.version;
}
