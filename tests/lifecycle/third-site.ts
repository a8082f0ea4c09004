/** What the DR pair reaches outside of both sites: the witness, and the receiver of its hooks. */
import assert from 'node:assert/strict';
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';
import type { HookEvent } from '@holdfast/api/hooks';
import { WitnessBucket } from '@holdfast/server/witness/testing/bucket';
import { eventually } from '../../tools/cluster/eventually.ts';
import { listenLocally } from '../../tools/cluster/ports.ts';
import type { World } from '../chaos/world.ts';
import type { Cluster } from './cluster.ts';

export type ThirdSite = {
  readonly witness: WitnessBucket;
  /** For each node of the DR pair. */
  readonly stanzas: string;
  /** The events of `cluster` have arrived in order, and the last one has its present role and epoch. */
  checkHooks(cluster: Cluster): Promise<void>;
};

export async function startThirdSite(world: World): Promise<ThirdSite> {
  const witness = await WitnessBucket.start();
  const events: HookEvent[] = [];
  const receiver = createServer((request, response) =>
    text(request).then(
      (body) => {
        events.push(JSON.parse(body));
        response.end();
      },
      // A step has killed the sender.
      () => response.destroy(),
    ),
  );
  const port = await listenLocally(receiver);
  world.after(async () => {
    receiver.close().closeAllConnections();
    witness[Symbol.dispose]();
  });
  const url = `http://127.0.0.1:${port}`;
  return {
    witness,
    stanzas: `\n${witness.stanza}\nhook "http" {\n  url = "${url}"\n  secret = "the life-cycle campaign"\n  events = ["dr.*"]\n}\n`,
    async checkHooks(cluster) {
      const observe = async () => {
        const { mode, epoch } = await (await cluster.active()).drStatus();
        return {
          mode,
          epoch: epoch?.counter,
          own: events.filter(({ cluster_name }) => cluster_name === cluster.name),
        };
      };
      const { own } = await eventually(observe, ({ mode, epoch, own }) => {
        const last = own.at(-1);
        return last?.role === mode && last?.epoch === epoch;
      });
      const history = own
        .map((event) => `${event.sequence}: ${event.type} in epoch ${event.epoch}`)
        .join(', ');
      const isOrdered = own.every((event, at) =>
        own
          .slice(0, at)
          .every((earlier) => earlier.sequence <= event.sequence && earlier.epoch <= event.epoch),
      );
      assert.ok(isOrdered, `the hook of ${cluster.name} received ${history}`);
    },
  };
}
