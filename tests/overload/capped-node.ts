/** A server with the memory that the manual recommends as a hard limit, another client of it, and what must hold under any flood. */
import assert from 'node:assert/strict';
import { globSync, mkdirSync, readFileSync, statSync } from 'node:fs';
import { Agent } from 'node:https';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { type Cleanup, type Site, startSite, staticSeal } from '../../tools/cluster/builder.ts';
import { until } from '../../tools/cluster/node.ts';
import { procFile } from '../../tools/processes.ts';
import { type Flood, flood, type Target } from './flood.ts';
import { nameOf } from './floods.ts';
import { type Call, createTenant, furnish, type Tenant } from './tenant.ts';

const MIB = 1024 * 1024;
const MEMORY_BYTES = 4096 * MIB;
/** The other half is for a real cluster's caches, its etcd and the kernel's socket buffers. */
const PEAK_BYTES_MAX = MEMORY_BYTES / 2;
const AUDIT_BYTES_MAX = 256 * MIB;
const LOG_BYTES_MAX = 16 * MIB;
const SERIES_MAX = 20_000;
/** A gauge of the server's own, which only a DR primary has. */
const LATE_GAUGE = /^vault_logshipper_buffer_size/m;
const REST_MS = 100;
/** Large enough to need a share of the memory. */
const VALUE = 'x'.repeat(100_000);

export class CappedNode {
  readonly #site: Site;
  readonly #target: Target;
  readonly #agent: Agent;
  #token = '';
  /** The ID of a request from before any flood. It has a mount of its own, because the other client fills the log too, in a long run. */
  #firstRequest = '';
  #tenants = 0;

  private constructor(site: Site) {
    const ca = readFileSync(site.node.tls.caFile, 'utf8');
    this.#site = site;
    this.#target = {
      host: site.node.host,
      port: site.node.apiPort,
      ca,
    };
    this.#agent = new Agent({ ca });
  }

  /** `HOLDFAST_TEST_PROGRAM` names the program of another checkout. */
  static async start(t: Cleanup): Promise<CappedNode> {
    const program = process.env['HOLDFAST_TEST_PROGRAM'];
    const site = await startSite(t, 'capped', {
      seal: staticSeal(),
      extraConfig: `audit_log_max_size = ${AUDIT_BYTES_MAX}`,
      launch: { prefix: ['prlimit', `--data=${MEMORY_BYTES}`], ...(program && { program }) },
    });
    const node = new CappedNode(site);
    await node.#prepare();
    return node;
  }

  /** Returns the function that sends a request with `token`. */
  as(token: string): Call {
    return (method, path, body) => this.#site.must(method, path, body, { token });
  }

  async emptyTenant(): Promise<Tenant> {
    this.#tenants += 1;
    return await createTenant(this.as(this.#site.rootToken), `tenant${this.#tenants}`);
  }

  async furnishedTenant(): Promise<Tenant> {
    const tenant = await this.emptyTenant();
    await furnish(tenant, (token) => this.as(token));
    return tenant;
  }

  /** Sends the floods together, while the other client works. Returns what happened, for the test's output. */
  async endure(...floods: readonly Flood[]): Promise<string> {
    const names = floods.map(nameOf).join('; ');
    let isOver = false;
    let longestMs = 0;
    const flooding = flood(this.#target, ...floods).finally(() => {
      isOver = true;
    });
    try {
      // The last round begins after the floods, whose work may go on.
      for (let isLast = false; !isLast; await pause(isLast ? 0 : REST_MS)) {
        isLast = isOver;
        const begun = performance.now();
        await this.#work();
        longestMs = Math.max(longestMs, performance.now() - begun);
      }
      this.#assertBounded();
    } catch (cause) {
      const end = (await this.#site.node.log()).match(/FATAL ERROR.*/)?.[0] ?? String(cause);
      throw new Error(`under ${names}: ${end}`, { cause });
    }
    const statuses = (await flooding).map((counts) => JSON.stringify(Object.fromEntries(counts)));
    const peak = Math.round(this.#peakBytes() / MIB);
    return `${names}: ${statuses.join(' ')}, peak ${peak} MiB, longest wait ${Math.round(longestMs)} ms`;
  }

  /** Checks what a flood must not displace, and that no request met a bug. */
  async assertIntact(): Promise<void> {
    const isAudited = this.#auditFiles().some((file) => readFileSync(file).includes(this.#firstRequest));
    assert.ok(isAudited, 'the floods have erased the audit entry of a served request');
    await this.#site.must('POST', 'sys/replication/dr/primary/enable', {});
    await until('a gauge that is new after the floods appears', async () =>
      LATE_GAUGE.test(await this.#metrics()),
    );
    const series = (await this.#metrics()).match(/^\w/gm)?.length ?? 0;
    assert.ok(series > 0 && series <= SERIES_MAX, `${series} metric series`);
    const bugs = (await this.#site.node.log()).match(
      /.*(?:request failed|could not handle a request).{0,500}/g,
    );
    assert.deepEqual([...new Set(bugs?.map((line) => line.replace(/.*?path=/, '')))], []);
  }

  async #metrics(): Promise<string> {
    return (await this.#site.call('GET', 'sys/metrics?format=prometheus')).text;
  }

  async #prepare(): Promise<void> {
    const call = this.as(this.#site.rootToken);
    const folder = join(this.#site.node.folder, 'audit');
    mkdirSync(folder);
    await call('POST', 'sys/audit/file', { type: 'file', options: { file_path: join(folder, 'audit.log') } });
    await call('POST', 'sys/mounts/other', { type: 'kv' });
    await call('POST', 'sys/policies/acl/other', {
      policy: 'path "other/*" { capabilities = ["create", "read", "update"] }',
    });
    this.#token = (await call('POST', 'auth/token/create-orphan', { policies: ['other'] })).auth.client_token;
    await call('POST', 'sys/mounts/quiet', { type: 'kv' });
    await call('POST', 'quiet/secret', { value: 'x' });
    this.#firstRequest = (await call('GET', 'quiet/secret')).request_id;
  }

  /** A write and a read of the other client, each on a new connection. */
  async #work(): Promise<void> {
    const options = { token: this.#token, agent: this.#agent };
    await this.#site.must('POST', 'other/secret', { value: VALUE }, options);
    const { data } = await this.#site.must('GET', 'other/secret', undefined, options);
    assert.ok(data.value === VALUE, 'the other client reads what it wrote');
  }

  #assertBounded(): void {
    const sizeOf = (file: string) => statSync(file, { throwIfNoEntry: false })?.size ?? 0;
    const audited = this.#auditFiles().reduce((sum, file) => sum + sizeOf(file), 0);
    assert.ok(this.#peakBytes() <= PEAK_BYTES_MAX, `the server has used ${this.#peakBytes() / MIB} MiB`);
    assert.ok(audited <= AUDIT_BYTES_MAX, `the audit log has ${audited / MIB} MiB`);
    assert.ok(sizeOf(this.#site.node.logFile) <= LOG_BYTES_MAX, 'the server log is flooded');
  }

  #auditFiles(): readonly string[] {
    return globSync(join(this.#site.node.folder, 'audit', '*'));
  }

  #peakBytes(): number {
    return 1024 * Number(/^VmHWM:\s+(\d+)/m.exec(procFile(this.#site.node.pid ?? 0, 'status'))?.[1]);
  }
}
