/** Sends each request or command to one site of both sides. */
import assert from 'node:assert/strict';
import type { Request } from '../../core/src/requests/system/replication/testing/every-write.ts';
import type { Comparison } from './comparison.ts';
import { metricsIn, type Observation } from './observation.ts';
import type { Keep, Side, SiteName } from './side.ts';

/** These exist only after a delay, a retry or a timer, so a run may lack them by chance. */
const INCIDENTAL_METRICS =
  /^metric \w*(?:_conflict|_guard|_wait|_sync|Sync|Diff|_gc_|_scrub_|_token_count|_kv_count|_entity_count|_alias_count|_lease_expiration|_mount_table_|_num_(?:\w*leases|entities))/;

export class Client {
  readonly #comparison: Comparison<Side>;
  readonly #site: SiteName;
  readonly #stage: string;

  /** `stage` begins the names of its steps. */
  constructor(comparison: Comparison<Side>, site: SiteName, stage: string) {
    this.#comparison = comparison;
    this.#site = site;
    this.#stage = stage;
  }

  send(request: Request): Promise<Observation> {
    const isRead = /^(?:GET|LIST) /.test(request.line) && request.token === undefined;
    return this.#comparison[isRead ? 'read' : 'step'](`${this.#stage}, ${request.line}`, (side) =>
      side.send(this.#site, request),
    );
  }

  must(request: Request): Promise<void> {
    return this.#comparison.required(`${this.#stage}, ${request.line}`, (side) =>
      side.send(this.#site, request),
    );
  }

  post(path: string, body: Request['body'] = {}, keep: Keep = {}): Promise<void> {
    return this.must({ line: `POST ${path}`, body, keep });
  }

  run(line: string, keep?: Keep): Promise<Observation> {
    return this.#comparison.step(`${this.#stage}, holdfast ${line}`, (side) =>
      side.run(this.#site, line, keep),
    );
  }

  mustRun(line: string, keep?: Keep): Promise<void> {
    return this.#comparison.required(`${this.#stage}, holdfast ${line}`, (side) =>
      side.run(this.#site, line, keep),
    );
  }

  /** A command without effects, as a table and as JSON. */
  async show(command: string, args = ''): Promise<void> {
    for (const format of ['', ' -format=json']) {
      const line = `${command}${format} ${args}`.trim();
      await this.#comparison.read(`${this.#stage}, holdfast ${line}`, (side) => side.run(this.#site, line));
    }
  }

  async metrics(): Promise<void> {
    const { facts } = await this.#comparison.read(`${this.#stage}, metrics`, async ({ sites }) => {
      const { status, text } = await sites[this.#site].call('GET', 'sys/metrics?format=prometheus');
      return {
        outcome: `status ${status}`,
        facts: metricsIn(text).filter((fact) => !INCIDENTAL_METRICS.test(fact)),
      };
    });
    assert.ok(facts.length > 0, `${this.#stage}: the release has no metrics`);
  }
}
