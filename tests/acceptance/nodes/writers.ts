/** Clients that write to all nodes of a cluster while things break. */
import assert from 'node:assert/strict';
import type { Cleanup, Site } from '../../../tools/cluster/builder.ts';
import type { Cluster } from '../../../tools/cluster/cluster.ts';
import { inParallel, Load, type Outcome, type Told } from '../../../tools/cluster/load.ts';
import { healthOf } from '../../../tools/cluster/node.ts';

/** How long a client waits for a node that may be paused, in ms. */
const ANSWER_MS_MAX = 2_500;
const VERSIONS: Readonly<Record<Outcome, readonly number[]>> = {
  acknowledged: [1],
  refused: [0],
  unknown: [0, 1],
};

/** Clients that continuously write below `folder`, to all nodes except those that recently failed to respond. */
export class Writers extends Load {
  readonly #outcomes = new Map<string, Outcome>();
  readonly #silent = new Set<Site>();

  constructor(t: Cleanup, { servers: sites }: Pick<Cluster, 'servers'>, many: number, folder: string) {
    super(t);
    this.repeat(async (writer, turn) => {
      const site = sites[(writer + turn) % sites.length] ?? assert.fail();
      if (!this.#silent.has(site)) await this.#write(site, `${folder}/${writer}/${turn}`);
      else if (this.#silent.size === sites.length) await this.rest(10);
    }, many);
  }

  /** Stops the writers, and compares their responses with the cluster's data. Returns how many outcomes are unknown. */
  async verify(reader: Site): Promise<number> {
    await this.stop();
    await inParallel([...this.#outcomes], 8, async ([path, outcome]) => {
      const found = await reader.call('GET', `secret/metadata/${path}`);
      const versions = found.status === 404 ? 0 : found.json.data.current_version;
      assert.ok(
        VERSIONS[outcome].includes(versions),
        `${path} has ${versions} versions, and its write was ${outcome}`,
      );
    });
    return [...this.#outcomes.values()].filter((outcome) => outcome === 'unknown').length;
  }

  async #write(site: Site, path: string): Promise<void> {
    const outcome = outcomeOf(
      await this.ask(
        site.call('POST', `secret/data/${path}`, { data: { path } }, { timeoutMs: ANSWER_MS_MAX }),
      ),
    );
    this.#outcomes.set(path, outcome);
    if (outcome !== 'acknowledged') void this.#avoid(site);
  }

  /** Polls a failed node until it is healthy, as a load balancer does. */
  async #avoid(site: Site): Promise<void> {
    this.#silent.add(site);
    while (!this.isStopped && ![200, 429].includes((await healthOf(site.node)) ?? 0)) await this.rest(50);
    this.#silent.delete(site);
  }
}

/** Only an unavailable cluster may fail a write, and one without a connection has done nothing. */
function outcomeOf({ outcome, answer, error }: Told): Outcome {
  if (answer === undefined) return Object(error).code === 'ECONNREFUSED' ? 'refused' : outcome;
  assert.ok([200, 502, 503].includes(answer.status), `${answer.status} ${answer.text}`);
  return outcome;
}
