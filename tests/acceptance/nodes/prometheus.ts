/** A real Prometheus that scrapes nodes and evaluates docs/alerts.yml. Only the durations of the rules are shortened. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import type { AnyJson } from '../../../tools/cluster/api.ts';
import type { Cleanup, Site } from '../../../tools/cluster/builder.ts';
import { Daemon } from '../../../tools/cluster/daemon.ts';
import { until } from '../../../tools/cluster/node.ts';
import { freePort } from '../../../tools/cluster/ports.ts';
import { Workspace } from '../../../tools/cluster/workspace.ts';
import { ROOT } from '../../../tools/layers.ts';
import { needPrometheus } from '../../../tools/need.ts';

export const RULES: string = readFileSync(join(ROOT, 'docs/alerts.yml'), 'utf8');

/** Alerts change only with an evaluation. */
const POLL_MS = 200;

export class Prometheus {
  readonly #address: string;

  private constructor(address: string) {
    this.#address = address;
  }

  /** The label `instance` is the name of a node. */
  static async start(t: Cleanup, sites: readonly Site[]): Promise<Prometheus> {
    const workspace = new Workspace(t, 'prometheus');
    const job = {
      job_name: 'holdfast',
      scheme: 'https',
      tls_config: { ca_file: 'ca.pem' },
      metrics_path: '/v1/sys/metrics',
      params: { format: ['prometheus'] },
      static_configs: sites.map(({ node }) => ({
        targets: [`${node.host}:${node.apiPort}`],
        labels: { instance: node.name },
      })),
    };
    const global = { scrape_interval: '1s', evaluation_interval: '500ms' };
    const files = {
      'ca.pem': sites.map(({ node }) => readFileSync(node.tls.caFile, 'utf8')).join('\n'),
      'alerts.yml': RULES.replace(/(?<= for: )\w+/g, '1s')
        .replace(/\[\d+[mh]\]/g, '[5s]')
        .replace(/(?<=seconds_since_contact > )\d+/, '3'),
      'prometheus.yml': JSON.stringify({ global, rule_files: ['alerts.yml'], scrape_configs: [job] }),
    };
    for (const [name, text] of Object.entries(files)) workspace.write(name, text);
    return Prometheus.#run(workspace, 'prometheus.yml');
  }

  /** Uses an existing configuration and its rules unchanged. */
  static startWith(t: Cleanup, configFile: string): Promise<Prometheus> {
    return Prometheus.#run(new Workspace(t, 'prometheus'), configFile);
  }

  static async #run(workspace: Workspace, configFile: string): Promise<Prometheus> {
    const address = `127.0.0.1:${await freePort()}`;
    const flags = ['--storage.tsdb.path=data', `--web.listen-address=${address}`, '--log.level=error'];
    const command = [needPrometheus(), `--config.file=${configFile}`, ...flags];
    const daemon = new Daemon(workspace, command, { cwd: workspace.folder });
    await daemon.start(async () => (await fetch(`http://${address}/-/ready`)).ok);
    return new Prometheus(address);
  }

  /** Waits until `expression` has a result. */
  async holds(expression: string): Promise<void> {
    await until(expression, async () => (await this.query(expression)).length > 0 || pause(POLL_MS, false));
  }

  async query(expression: string): Promise<readonly AnyJson[]> {
    return (await this.#get(`query?query=${encodeURIComponent(expression)}`)).result;
  }

  /** Waits until every rule has been evaluated after this call. */
  async evaluates(): Promise<void> {
    const since = Date.now();
    await until('the rules are evaluated', async () => {
      const { groups } = await this.#get('rules');
      assert.ok(groups.length > 0, 'no rules are loaded');
      return (
        groups.every((group: AnyJson) => Date.parse(group.lastEvaluation) > since) || pause(POLL_MS, false)
      );
    });
  }

  /** Waits until each has fired. An alert is its name without "Holdfast", and the start of its instance or cluster. */
  async fires(...wanted: readonly string[]): Promise<void> {
    const fired = new Set<string>();
    await until(
      () => `${wanted.join(', ')} fire; these did: ${[...fired].join(', ')}`,
      async () => {
        for (const { name, state } of await this.#alerts()) if (state === 'firing') fired.add(name);
        return wanted.every((name) => [...fired].some((one) => one.startsWith(name)));
      },
    );
  }

  /** Waits until `name` is the only alert that pages, and has been so for two evaluations. */
  async pagesOnly(name: string): Promise<void> {
    const pages = 'count by (alertname) (ALERTS{severity="page",alertstate="firing"})';
    let last = '';
    const isAlone = async () => {
      await this.evaluates();
      last = (await this.query(pages)).map(({ metric }) => metric.alertname).join();
      return last === `Holdfast${name}`;
    };
    await until(
      () => `only ${name} pages, but these do: ${last}`,
      async () => (await isAlone()) && isAlone(),
    );
  }

  /** Waits until no alert has been pending or firing for `polls` polls in a row. */
  async isQuiet(polls = 1): Promise<void> {
    let last = '';
    let quiet = 0;
    await until(
      () => `no alert is left, but there is ${last}`,
      async () => {
        const names = (await this.#alerts()).map(({ name }) => name).join(', ');
        last = names || last;
        quiet = names === '' ? quiet + 1 : 0;
        return quiet === polls;
      },
    );
  }

  async #alerts(): Promise<readonly { readonly name: string; readonly state: string }[]> {
    await pause(POLL_MS);
    const rules = (await this.#get('rules')).groups.flatMap((group: AnyJson) => group.rules);
    return rules.flatMap(({ name, lastError, alerts = [] }: AnyJson) => {
      assert.equal(lastError, undefined, name);
      return alerts.map(({ labels, state, annotations }: AnyJson) => {
        assert.doesNotMatch(annotations.summary, /error expanding|<no value>| {2}/);
        assert.match(annotations.runbook_url, /^https?:\/\/[^/ ]+\/ui\/manual\//);
        return { name: `${name.replace('Holdfast', '')} ${labels.instance ?? labels.cluster}`, state };
      });
    });
  }

  async #get(path: string): Promise<AnyJson> {
    const answer: AnyJson = await (await fetch(`http://${this.#address}/api/v1/${path}`)).json();
    assert.equal(answer.status, 'success', answer.error);
    return answer.data;
  }
}
