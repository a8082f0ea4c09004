/** One program with its servers. In a request or a command, `$name` stands for a value that this side has kept. */
import { readFileSync } from 'node:fs';
import { Agent } from 'node:https';
import type { Request } from '../../core/src/requests/system/replication/testing/every-write.ts';
import type { AnyJson } from '../../tools/cluster/api.ts';
import { type Cleanup, type Site, startSite } from '../../tools/cluster/builder.ts';
import { type Observation, observeCommand, observeResponse } from './observation.ts';
import { type Services, startServices } from './outside.ts';
import type { Program } from './program.ts';

/** a, b and c replicate. d takes the requests, and fails over to e. t takes the commands on a terminal. */
export type SiteName = 'a' | 'b' | 'c' | 'd' | 'e' | 't';
export type Keep = Request['keep'];

/** The end of the output while a confirmation waits, with its answer. */
export const QUESTION = /Type "(.+)" to \w+: $/;

/** Holdfast's own endpoints gain fields at every API level. */
const OWN_API = /^sys\/(?:replication|recovery|features|import)\b/;
const CONFIG = 'telemetry {\n  disable_hostname = true\n}';
const LISTENER = 'telemetry {\n  unauthenticated_metrics_access = true\n}';

/** By chance, an AWS role tag of 0.3.0 may contain "//", which no path can carry. The API takes such a tag in base64. */
function inPath(value: string): string {
  return /^v1:.*\/\//.test(value) ? Buffer.from(value).toString('base64url') : value;
}

export class Side {
  readonly program: Program;
  readonly sites: Readonly<Record<SiteName, Site>>;
  readonly kept = new Map<string, string>();
  readonly #services: Services;
  readonly #agent: Agent;
  readonly #isPinned: boolean;

  private constructor(program: Program, sites: Side['sites'], services: Services, isPinned: boolean) {
    this.#isPinned = isPinned;
    this.program = program;
    this.sites = sites;
    this.#services = services;
    this.#agent = new Agent({
      keepAlive: true,
      ca: Object.values(sites).map(({ node }) => readFileSync(node.tls.caFile)),
    });
  }

  /** `apiLevel` is the release's. A program that is pinned to it must answer with the release's fields alone. */
  static async start(t: Cleanup, program: Program, folder: string, apiLevel: string): Promise<Side> {
    const services = await startServices(t, folder);
    const isPinned = apiLevel !== program.apiLevel;
    const env = { AWS_ENDPOINT_URL: services.url, ...(isPinned && { HOLDFAST_VAULT_API_LEVEL: apiLevel }) };
    const launch = { program: program.program, env };
    const start = (name: SiteName) =>
      startSite(t, name, {
        launch,
        shares: 1,
        threshold: 1,
        ui: false,
        extraConfig: CONFIG,
        listenerConfig: LISTENER,
      });
    const [a, b, c] = await Promise.all([start('a'), start('b'), start('c')]);
    const [d, e, terminal] = await Promise.all([start('d'), start('e'), start('t')]);
    const side = new Side(program, { a, b, c, d, e, t: terminal }, services, isPinned);
    t.after(async () => side.#agent.destroy());
    side.kept
      .set('folder', folder)
      .set('service', services.url)
      .set('share', a.keys[0] ?? '');
    side.kept.set('caOfA', a.node.tls.caFile).set('caOfB', b.node.tls.caFile);
    return side;
  }

  async send(site: SiteName, { line, body, token, keep }: Request): Promise<Observation> {
    const [verb = '', path = ''] = this.#filled(line, inPath).split(' ');
    const [method, target] = verb === 'LIST' ? ['GET', `${path}?list=true`] : [verb, path];
    const sent =
      body &&
      JSON.stringify(method === 'POST' ? this.#services.redirect(path, body) : body, (_name, value) =>
        typeof value === 'string' ? this.#filled(value) : value,
      );
    const { status, text, json } = await this.sites[site].call(
      method,
      target,
      method === 'GET' ? undefined : sent,
      {
        agent: this.#agent,
        ...(token !== undefined && { token: this.#filled(token) }),
        headers: {
          ...(method === 'PATCH' && { 'content-type': 'application/merge-patch+json' }),
          ...(path === 'sys/wrapping/wrap' && { 'x-vault-wrap-ttl': '1h' }),
        },
      },
    );
    this.#keep(json, keep);
    return { ...observeResponse(status, text), isExact: this.#isPinned && !OWN_API.test(path) };
  }

  /** With `keep`, the command must print JSON. */
  async run(site: SiteName, line: string, keep?: Keep): Promise<Observation> {
    const { node, rootToken } = this.sites[site];
    const host = this.program.pretendedHost({ env: node.clientEnv(rootToken), homeDirectory: node.folder });
    const code = await this.program.run(
      host,
      'holdfast',
      line.split(' ').map((word) => this.#filled(word)),
    );
    if (keep !== undefined && code === 0) this.#keep(JSON.parse(host.out()), keep);
    return observeCommand(code, host.out(), host.err());
  }

  /** A confirmation gets its answer, so that both sides keep the same data. Any other question gets an empty line. */
  async runAtTerminal(site: SiteName, line: string): Promise<Observation> {
    const { node, rootToken } = this.sites[site];
    const env = { ...node.clientEnv(rootToken), NO_COLOR: '1' };
    const host = this.program.pretendedHost({
      env,
      homeDirectory: node.folder,
      person: true,
      typed: '',
    });
    let questions = 0;
    const readLine: typeof host.stdin.readLine = async (...args) => {
      // The prompt may be written once reading has begun.
      await Promise.resolve();
      questions += 1;
      return QUESTION.exec(host.err())?.[1] ?? host.stdin.readLine(...args);
    };
    const code = await this.program.run(
      { ...host, stdin: { ...host.stdin, readLine } },
      'holdfast',
      line.split(' '),
    );
    return {
      ...observeCommand(code, '', host.err()),
      outcome: `exit code ${code} after ${questions} questions`,
    };
  }

  #filled(text: string, encode = (value: string) => value): string {
    return text.replace(/(?<![\w$])\$([a-z]\w*)/g, (all, name) => encode(this.kept.get(name) ?? all));
  }

  #keep(json: AnyJson, keep: Keep = {}): void {
    for (const [name, path] of Object.entries(keep))
      this.kept.set(name, String(path.split('.').reduce((value, field) => value?.[field], json)));
  }
}
