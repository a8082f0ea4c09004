/** Two in-memory clusters behind loopback ports, and `operator import` from one into the other. */
import assert from 'node:assert/strict';
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';
import type { Json } from '@holdfast/core/model/logical/request';
import { testRequest } from '@holdfast/core/model/logical/testing/request';
import { putSetup, type Setup } from '@holdfast/core/storage/seal/setup';
import { type Site, Sites } from '@holdfast/core/testing/sites';
import { systemEnv } from '../../../server/src/testing/system-env.ts';
import type { AnyJson } from '../../../tools/cluster/api.ts';
import type { Cleanup } from '../../../tools/cluster/builder.ts';
import { runInProcess } from '../../../tools/cluster/cli-in-process.ts';
import { listenLocally } from '../../../tools/cluster/ports.ts';

export type Served = Awaited<ReturnType<typeof serve>>;

export async function importPair(t: Cleanup, setup?: Setup, sites = new Sites(systemEnv())) {
  const nothing = async () => undefined;
  sites.openAuditDevice = async () => ({ write: nothing, reopen: nothing, close: nothing });
  const [old, here] = [await serve(t, await sites.add('old')), await serve(t, await sites.add('new'))];
  if (setup) await here.site.vault.core.store.transact(async (tx) => putSetup(tx, setup));
  async function importWith(token: string, ...flags: string[]) {
    const { status, stdout, stderr } = await runInProcess(['operator', 'import', '-format=json', ...flags], {
      VAULT_ADDR: here.address,
      VAULT_TOKEN: token,
      VAULT_SOURCE_ADDR: old.address,
      VAULT_SOURCE_TOKEN: old.rootToken,
    });
    const failed: readonly string[] =
      stdout === '' ? [stderr] : JSON.parse(stdout).failed.map(({ path }: { path: string }) => path);
    return { status, failed, stderr };
  }
  const failedWith = async (token: string, ...flags: string[]) =>
    (await importWith(token, '-overwrite', '-yes', ...flags)).failed;
  return { old, here, importWith, failedWith };
}

export async function writeAll(site: Served, writes: Readonly<Record<string, Json>>): Promise<void> {
  for (const [path, body] of Object.entries(writes)) await site.must('POST', path, body);
}

async function serve(t: Cleanup, site: Site) {
  const asked: string[] = [];
  const server = createServer(async (request, response) => {
    const url = new URL(request.url ?? '', 'http://127.0.0.1');
    const path = decodeURIComponent(url.pathname.slice('/v1/'.length));
    const { 'x-vault-token': token, 'x-vault-namespace': namespace } = request.headers;
    const isList = url.searchParams.has('list');
    asked.push(path);
    const answer = await site.vault.handle(
      testRequest({
        operation: isList ? 'list' : operationOf(request.method),
        path: isList ? path.replace(/\/?$/, '/') : path,
        body: JSON.parse((await text(request)) || '{}'),
        token: String(token),
        headers: namespace ? { 'x-vault-namespace': String(namespace) } : {},
      }),
    );
    response.writeHead(answer.status, answer.headers).end(answer.body);
  });
  // Closing an idle connection would race with the next request.
  server.keepAliveTimeout = 0;
  const port = await listenLocally(server);
  t.after(async () => server.close().closeAllConnections());
  return {
    site,
    /** The paths that imports have requested. */
    asked,
    address: `http://127.0.0.1:${port}`,
    rootToken: site.keys.root,
    async must(
      method: string,
      path: string,
      body: Json = {},
      { token = site.keys.root } = {},
    ): Promise<AnyJson> {
      const answer = await site.send(operationOf(method), path, body, token);
      assert.ok(answer.status < 300, `${path}: ${answer.status} ${answer.text('errors')}`);
      return answer.json;
    },
  };
}

function operationOf(method: string | undefined) {
  return method === 'GET' ? 'read' : method === 'DELETE' ? 'delete' : 'update';
}
