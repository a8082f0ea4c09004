/**
 * What every form of the program must do once it is installed: two servers, a write and a read, the Web UI, and a failover
 * from one to the other. Uses nothing but the installed program and HTTP.
 */
import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { chownSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { AnyJson } from '../../tools/cluster/api.ts';
import { until } from '../../tools/cluster/node.ts';
import { freePort } from '../../tools/cluster/ports.ts';
import { voterCount } from '../../tools/cluster/raft.ts';

export type User = { readonly uid: number; readonly gid: number };

export type Installed = {
  /** The command that starts the program, without its arguments. */
  readonly command: readonly string[];
  /** The system that it is installed in: '' for this one, or the folder that the command uses as its root. */
  readonly root: string;
  /** An empty folder for data, as the program sees it. */
  readonly folder: string;
  /** Who owns the data. */
  readonly user: User;
  /** Who starts the command, unless the command itself becomes the user. */
  readonly as?: User;
};

type Server = {
  readonly address: string;
  readonly child: ChildProcess;
  readonly key: string;
  readonly token: string;
};

/** The environment of a user who has set nothing: no Node.js of this repository, no settings of the tests. */
export function bareEnvironment(home: string): NodeJS.ProcessEnv {
  return { PATH: '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin', HOME: home };
}

/** Fails unless a second node joins the first, with nothing installed but the program. */
export async function formCluster(installed: Installed): Promise<void> {
  const servers: ChildProcess[] = [];
  try {
    const first = await startServer(installed, 'first', servers);
    const second = { address: await launch(installed, 'second', servers), token: '' };
    await run(installed, second, ['operator', 'raft', 'join', first.address]);
    await run(installed, second, ['operator', 'unseal', first.key]);
    await until('both nodes vote', async () => {
      const headers = { 'x-vault-token': first.token };
      const answer = await fetch(`${first.address}/v1/sys/storage/raft/configuration`, { headers });
      return voterCount(await answer.json()) === 2;
    });
  } finally {
    await Promise.all(servers.map(ended));
  }
}

/** Fails unless the data of a lost cluster is served by its DR secondary. */
export async function failOver(installed: Installed): Promise<void> {
  const servers: ChildProcess[] = [];
  try {
    const a = await startServer(installed, 'a', servers);
    const b = await startServer(installed, 'b', servers);
    await run(installed, a, ['secrets', 'enable', '-path=secret', 'kv-v2']);
    await run(installed, a, ['kv', 'put', '-mount=secret', 'db', 'password=opal']);
    assert.equal(await run(installed, a, ['kv', 'get', '-mount=secret', '-field=password', 'db']), 'opal');
    const page = await fetch(`${a.address}/ui/`, { headers: { accept: 'text/html' } });
    assert.match(await page.text(), /<script type="module"/);
    assert.match(
      await (await fetch(`${a.address}/ui/manual/runbook.html`)).text(),
      /id="the-primary-is-down"/,
    );

    await run(installed, a, ['write', '-f', 'sys/replication/dr/primary/enable']);
    const minted = await run(installed, a, [
      'write',
      '-format=json',
      'sys/replication/dr/primary/secondary-token',
      'id=b',
    ]);
    const activation = (JSON.parse(minted) as AnyJson).wrap_info.token;
    await run(installed, b, ['write', 'sys/replication/dr/secondary/enable', `token=${activation}`]);
    await until('the standby has all that the primary has', async () => {
      const [first, second] = await Promise.all([a, b].map(drStatus));
      return second.state === 'stream-wals' && second.merkle_root === first.merkle_root;
    });

    a.child.kill('SIGKILL');
    await run(installed, b, ['operator', 'dr', 'promote'], `${a.key}\n`);
    await until('the standby serves', async () => (await fetch(`${b.address}/v1/sys/health`)).status === 200);
    const after = { ...b, token: a.token };
    assert.equal(
      await run(installed, after, ['kv', 'get', '-mount=secret', '-field=password', 'db']),
      'opal',
    );
  } finally {
    await Promise.all(servers.map(ended));
  }
}

/** Starts a server that is not initialized, and returns its address. */
async function launch(installed: Installed, name: string, servers: ChildProcess[]): Promise<string> {
  const folder = join(installed.folder, name);
  const outside = `${installed.root}${folder}`;
  mkdirSync(outside, { recursive: true });
  const [port, clusterPort] = [await freePort(), await freePort()];
  const address = `http://127.0.0.1:${port}`;
  writeFileSync(
    `${outside}/server.hcl`,
    `storage "raft" {\n  path = "${folder}/data"\n  node_id = "${name}"\n}\n` +
      `listener "tcp" {\n  address = "127.0.0.1:${port}"\n  cluster_address = "127.0.0.1:${clusterPort}"\n  tls_disable = true\n}\n` +
      `api_addr = "${address}"\ncluster_addr = "https://127.0.0.1:${clusterPort}"\nui = true\n`,
  );
  chownSync(outside, installed.user.uid, installed.user.gid);
  const child = start(installed, ['server', `-config=${folder}/server.hcl`]);
  servers.push(child);
  let said = '';
  for (const stream of [child.stdout, child.stderr]) stream?.on('data', (chunk: Buffer) => (said += chunk));
  await until(`server ${name} answers`, async () => {
    assert.equal(child.exitCode, null, said);
    return fetch(`${address}/v1/sys/init`).then(
      (answer) => answer.ok,
      () => false,
    );
  });
  return address;
}

async function startServer(installed: Installed, name: string, servers: ChildProcess[]): Promise<Server> {
  const address = await launch(installed, name, servers);
  const child = servers.at(-1) as ChildProcess;
  const nobody = { address, token: '' };
  const made = JSON.parse(
    await run(installed, nobody, ['operator', 'init', '-format=json', '-key-shares=1', '-key-threshold=1']),
  ) as AnyJson;
  const [key] = made.unseal_keys_b64;
  await run(installed, nobody, ['operator', 'unseal', key]);
  return { address, child, key, token: made.root_token };
}

async function drStatus({ address }: { readonly address: string }): Promise<AnyJson> {
  const answer = await fetch(`${address}/v1/sys/replication/dr/status`);
  return ((await answer.json()) as AnyJson).data ?? {};
}

/** Runs a command of the program to completion, and returns its output. */
async function run(
  installed: Installed,
  server: { readonly address: string; readonly token: string },
  args: readonly string[],
  input = '',
): Promise<string> {
  const child = start(installed, args, { VAULT_ADDR: server.address, VAULT_TOKEN: server.token });
  const [out, err] = [child.stdout, child.stderr].map((stream) => stream?.setEncoding('utf8').toArray());
  child.stdin?.end(input);
  const [code] = await once(child, 'close');
  assert.equal(code, 0, `${args.slice(0, 3).join(' ')}: ${(await err)?.join('')}`);
  return ((await out) ?? []).join('');
}

function start(
  installed: Installed,
  args: readonly string[],
  variables: Readonly<Record<string, string>> = {},
): ChildProcess {
  const [file = '', ...words] = [...installed.command, ...args];
  return spawn(file, words, {
    cwd: `${installed.root}/`,
    env: { ...bareEnvironment(installed.folder), ...variables },
    ...installed.as,
  });
}

/** Kills a server and waits for its end. */
export async function ended(child: ChildProcess): Promise<void> {
  if (child.exitCode !== null || child.signalCode !== null) return;
  child.kill('SIGKILL');
  await once(child, 'exit');
}
