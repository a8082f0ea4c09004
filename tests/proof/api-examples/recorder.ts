/** Runs each request of the API reference in a shell, exactly as it is shown, and compares the responses with their recording. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { AnyJson } from '../../../tools/cluster/api.ts';
import type { Site } from '../../../tools/cluster/builder.ts';
import { ROOT } from '../../../tools/layers.ts';
import { must, needPrograms } from '../../../tools/need.ts';
import { type Example, examplesIn, RECORDINGS } from '../../../tools/reference/examples.ts';
import { type Elisions, StableValues } from './stable-values.ts';

type Options = {
  /** The variable that holds the token: VAULT_TOKEN by default, and null for none. */
  readonly token?: string | null;
  /** Values of the shell variables in this request and later ones. */
  readonly set?: Readonly<Record<string, string>>;
  /** Further arguments of curl. */
  readonly flags?: string;
  /** Any success by default. */
  readonly status?: number;
  /** Fields that are long, or depend on the host or on timing. What is left out is shown as "…". */
  readonly elide?: Elisions;
};

/** `request` is a method and a path. Returns the real response. */
export type Show = (
  caption: string,
  request: string,
  body?: object | null,
  options?: Options,
) => Promise<AnyJson>;

const ONE_LINE_BODY_MAX = 80;

export class Recorder {
  readonly values = new StableValues();
  readonly #examples: Example[] = [];
  readonly #variables: Record<string, string> = {};

  /** Records requests to `site`, which responses call NAME.example.com. */
  on(site: Site): Show {
    needPrograms('curl');
    const { name, host, apiPort, clusterPort, folder } = site.node;
    this.values.rename(`${host}:${apiPort}`, `${name}.example.com:8200`);
    this.values.rename(`${host}:${clusterPort}`, `${name}.example.com:8201`);
    // The folder is curl's home, so the status is reported without a flag that the reader would see.
    writeFileSync(join(folder, '.curlrc'), 'write-out = "%{stderr}%{http_code}"\n');
    return async (caption, request, body, options = {}) => {
      const [method = '', path = ''] = request.split(' ');
      const command = commandOf(method, path, body, options);
      Object.assign(this.#variables, options.set);
      const env = { PATH: process.env['PATH'], ...site.node.clientEnv(site.rootToken), ...this.#variables };
      const { stdout, stderr } = await promisify(execFile)('sh', ['-uc', command], { cwd: folder, env });
      const status = Number(stderr);
      assert.ok(options.status ? status === options.status : status < 300, `${request}: ${stderr} ${stdout}`);
      const real = stdout === '' ? undefined : JSON.parse(stdout);
      const shown = real && { response: this.values.of(real, options.elide) };
      this.#examples.push({ caption, path, command: command.split('\n'), status, ...shown });
      return real;
    };
  }

  /** `UPDATE=1` writes the recording first. */
  compareWith(name: string): void {
    const file = join(RECORDINGS, `${name}.json`);
    if (process.env['UPDATE']) {
      writeFileSync(file, JSON.stringify(this.#examples, null, 2));
      must(join(ROOT, 'node_modules/.bin/biome'), ['format', '--write', file]);
    }
    assert.deepEqual(this.#examples, examplesIn(file));
  }
}

function commandOf(method: string, path: string, body: object | null | undefined, options: Options): string {
  const { token = 'VAULT_TOKEN', flags } = options;
  return [
    `curl -sS --cacert "$VAULT_CACERT"${token === null ? '' : ` -H "X-Vault-Token: $${token}"`}`,
    method === 'PATCH' && '-H "Content-Type: application/merge-patch+json"',
    flags,
    `${method === 'GET' ? '' : `-X ${method} `}"$VAULT_ADDR/v1/${path}"`,
    body && dataOf(body),
  ]
    .filter(Boolean)
    .join(' \\\n  ');
}

/** A here-document expands variables, and keeps their values out of the process list. */
function dataOf(body: object): string {
  const text = JSON.stringify(body, null, 2).replace(/\[\n[^\]{]*\]/g, oneLine);
  const isPlain = oneLine(text).length <= ONE_LINE_BODY_MAX && !/['$]/.test(text);
  return isPlain ? `--data '${oneLine(text)}'` : `--data @- <<END\n${text}\nEND`;
}

function oneLine(json: string): string {
  return json.replace(/,\n */g, ', ').replace(/\n */g, '');
}
