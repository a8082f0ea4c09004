/** The scenes of the demo, in order. They check exit codes and JSON fields, never the wording of a message. */
import type { AnyJson } from '../cluster/api.ts';
import { activeOf, type ClusterNode, until } from '../cluster/node.ts';
import { voterCount } from '../cluster/raft.ts';
import type { Stage } from './stage.ts';

export const SECRETS = 40;
const KEY_THRESHOLD = 3;
const PASSWORD = 'correct horse';

export type Clusters = {
  /** The active node of cluster A. */
  a: ClusterNode;
  /** The standby nodes of cluster A. */
  standbys: readonly ClusterNode[];
  readonly b: ClusterNode;
  readonly rootToken: string;
  /** Unseal or recovery keys of cluster A, which become those of the whole replication set. */
  readonly keys: readonly string[];
  /** Valid until cluster B becomes a DR secondary. */
  readonly rootTokenB: string;
};

export async function drStatus(node: ClusterNode): Promise<AnyJson> {
  const answer = await node.call('GET', 'sys/replication/dr/status');
  return answer.status === 200 ? answer.json.data : {};
}

/** Waits until `secondary` streams and has the same data as `primary`; returns its status. */
export async function inSync(stage: Stage, primary: ClusterNode, secondary: ClusterNode): Promise<AnyJson> {
  const status = await until(`${secondary.name} is in sync`, async () => {
    const [ahead, behind] = await Promise.all([drStatus(primary), drStatus(secondary)]);
    return behind.state === 'stream-wals' && behind.merkle_root === ahead.merkle_root && behind;
  });
  stage.say(`Checksums match: both clusters have the Merkle root ${status.merkle_root}.`);
  return status;
}

export async function writeSecrets(node: ClusterNode, token: string, folder: string): Promise<void> {
  for (let value = 1; value <= SECRETS; value++) {
    const answer = await node.call('POST', `secret/data/${folder}/${value}`, { data: { value } }, { token });
    if (answer.status !== 200) throw new Error(`write ${value} failed: ${answer.text}`);
  }
}

/** Throws unless each of the acknowledged `values` can be read: by default those of `writeSecrets`. */
export async function verifySecrets(
  node: ClusterNode,
  token: string,
  folder: string,
  values: readonly number[] = Array.from({ length: SECRETS }, (_, at) => at + 1),
): Promise<void> {
  for (const value of values) {
    const answer = await node.call('GET', `secret/data/${folder}/${value}`, undefined, { token });
    if (answer.json?.data?.data?.value !== value) throw new Error(`acknowledged write ${value} was lost`);
  }
}

export async function initialize(
  stage: Stage,
  node: ClusterNode,
): Promise<{ keys: string[]; rootToken: string }> {
  const shares = ['-key-shares=5', `-key-threshold=${KEY_THRESHOLD}`];
  const init = await stage.json(node, ['operator', 'init', '-format=json', ...shares]);
  await unseal(stage, node, init.unseal_keys_b64);
  return { keys: init.unseal_keys_b64, rootToken: init.root_token };
}

/** Cluster A with auto-unseal: the other nodes join and unseal by themselves. */
async function formCluster(stage: Stage, a: ClusterNode, count: number) {
  const shares = ['-recovery-shares=5', `-recovery-threshold=${KEY_THRESHOLD}`];
  const init = await stage.json(a, ['operator', 'init', '-format=json', ...shares]);
  const token: string = init.root_token;
  stage.say('Cluster A has an auto seal. Its other nodes join by retry_join, and nobody unseals them.');
  await stage.measure('cluster formation', `from the init until ${count} nodes vote`, () =>
    until(`${count} nodes vote`, async () => {
      const { json } = await a.call('GET', 'sys/storage/raft/configuration', undefined, { token });
      return voterCount(json) === count;
    }),
  );
  await stage.cli(a, ['operator', 'raft', 'list-peers'], { token });
  return { keys: init.recovery_keys_b64 as string[], rootToken: token };
}

async function autoUnsealed(node: ClusterNode): Promise<void> {
  await until(
    `${node.name} unseals itself`,
    async () => !(await node.call('GET', 'sys/seal-status')).json.sealed,
  );
}

export async function unseal(stage: Stage, node: ClusterNode, keys: readonly string[]): Promise<void> {
  for (const [at, stdin] of keys.slice(0, KEY_THRESHOLD).entries()) {
    const comment = `key share ${at + 1} of ${KEY_THRESHOLD}`;
    await stage.cli(node, ['operator', 'unseal'], { stdin, comment, print: 'nothing' });
  }
}

/** For a command that asks for key shares: they are piped in where key holders would type them. */
function withKeyShares(keys: readonly string[]) {
  return { stdin: keys.slice(0, KEY_THRESHOLD).join('\n'), comment: `asks for ${KEY_THRESHOLD} key shares` };
}

/** `standbys` join `a`. */
export async function setUp(
  stage: Stage,
  a: ClusterNode,
  standbys: readonly ClusterNode[],
  b: ClusterNode,
): Promise<Clusters> {
  stage.scene('Start, initialize and unseal two clusters');
  const nodes = [a, ...standbys, b];
  await Promise.all(nodes.map((node) => node.start()));
  for (const node of nodes) stage.say(`${node.name} listens on ${node.address}`);
  const first = await (standbys.length > 0
    ? formCluster(stage, a, 1 + standbys.length)
    : initialize(stage, a));
  const second = await initialize(stage, b);
  return { a, standbys, b, ...first, rootTokenB: second.rootToken };
}

/** Creates what must survive the outage, and returns an application's token. */
export async function addData(stage: Stage, { a, rootToken: token }: Clusters): Promise<string> {
  stage.scene('Create a secret, a policy, a user and a token on cluster A');
  await stage.cli(a, ['secrets', 'enable', '-path=secret', '-version=2', 'kv'], { token });
  await stage.cli(a, ['kv', 'put', '-mount=secret', 'db', 'password=hunter2'], { token, print: 'nothing' });
  await stage.cli(a, ['policy', 'write', 'app', '-'], {
    token,
    stdin: 'path "secret/data/*" {\n  capabilities = ["create", "read", "update"]\n}\n',
  });
  await stage.cli(a, ['auth', 'enable', 'userpass'], { token });
  await stage.cli(a, ['write', 'auth/userpass/users/ann', 'token_policies=app', 'password=-'], {
    token,
    stdin: PASSWORD,
  });
  const created = await stage.json(a, ['token', 'create', '-format=json', '-policy=app', '-ttl=8h'], {
    token,
  });
  return created.auth.client_token;
}

/** The active node dies while a client writes through a standby node. Does nothing in a cluster of one node. */
export async function loseNode(stage: Stage, clusters: Clusters): Promise<void> {
  const { a: lost, standbys, rootToken: token } = clusters;
  const [standby] = standbys;
  if (standby === undefined) return;
  stage.scene('Kill the active node of cluster A (SIGKILL): a standby node takes over automatically');
  const acknowledged: number[] = [];
  let value = 0;
  const write = async (): Promise<boolean> => {
    value += 1;
    const answer = await standby.call('POST', `secret/data/node/${value}`, { data: { value } }, { token });
    if (answer.status === 200) acknowledged.push(value);
    return answer.status === 200;
  };
  while (acknowledged.length < SECRETS) await until('a write is acknowledged', write);
  await lost.stop('SIGKILL');
  await stage.measure('node failover', 'from SIGKILL to the next acknowledged write', () =>
    until('a standby node takes over', write),
  );
  await verifySecrets(standby, token, 'node', acknowledged);
  stage.say(
    `All ${acknowledged.length} acknowledged writes are there. The killed node restarts and unseals itself.`,
  );
  await lost.start();
  await autoUnsealed(lost);
  const active = await activeOf(standbys);
  clusters.a = active;
  clusters.standbys = [lost, ...standbys.filter((node) => node !== active)];
}

export async function replicate(
  stage: Stage,
  { a, b, rootToken: token, rootTokenB }: Clusters,
): Promise<void> {
  stage.scene('Enable DR replication: cluster A is the primary, cluster B the DR secondary');
  await stage.cli(a, ['write', '-f', 'sys/replication/dr/primary/enable'], { token });
  const activation = await stage.json(
    a,
    ['write', '-format=json', 'sys/replication/dr/primary/secondary-token', 'id=cluster-b'],
    { token },
  );
  await stage.measure('initial sync', 'from enabling the DR secondary until checksums match', async () => {
    await stage.cli(
      b,
      ['write', 'sys/replication/dr/secondary/enable', 'token=-', `ca_file=${a.tls.caFile}`],
      {
        token: rootTokenB,
        stdin: activation.wrap_info.token,
      },
    );
    await inSync(stage, a, b);
  });

  stage.scene(`Write ${SECRETS} secrets on the primary, which streams its WAL to cluster B`);
  await writeSecrets(a, token, 'app');
  await inSync(stage, a, b);
}

/** Without a drill, the failover's readiness checks would warn that none has run. */
export async function drill(stage: Stage, { b, keys }: Clusters, appToken: string): Promise<void> {
  stage.scene('Run a drill: rehearse the failover on an isolated copy of cluster B');
  const { stdout } = await stage.cli(b, ['operator', 'dr', 'token'], {
    ...withKeyShares(keys),
    print: 'nothing',
  });
  await stage.cli(b, ['operator', 'dr', 'drill', '-read=secret/data/db'], {
    token: appToken,
    env: { VAULT_DR_TOKEN: stdout.trim() },
    comment: 'with that DR operation token in VAULT_DR_TOKEN',
  });
}

export async function failOver(
  stage: Stage,
  { a, standbys, b, keys }: Clusters,
  appToken: string,
): Promise<void> {
  stage.scene('Kill cluster A (SIGKILL) and fail over to cluster B');
  await Promise.all([a, ...standbys].map((node) => node.stop('SIGKILL')));
  stage.say(
    'The readiness checks will warn that the link is down and the lag is unknown: that is the outage.',
  );
  await stage.measure(
    'failover (RTO)',
    'from the outage to the first read, without human reaction time',
    async () => {
      await stage.cli(b, ['operator', 'dr', 'failover'], { ...withKeyShares(keys), print: 'both' });
      await verifySecrets(b, appToken, 'app', [1]);
    },
  );

  stage.scene('Clients continue on cluster B with their existing tokens and passwords');
  await stage.cli(b, ['kv', 'get', '-mount=secret', '-field=password', 'db'], {
    token: appToken,
    comment: 'with the token that cluster A issued',
  });
  await stage.cli(
    b,
    ['login', '-method=userpass', '-no-store', '-field=policies', 'username=ann', 'password=-'],
    {
      stdin: PASSWORD,
    },
  );
  await verifySecrets(b, appToken, 'app');
  stage.say(`All ${SECRETS} secrets written before the outage are there. Writing ${SECRETS} more.`);
  stage.record(
    'writes lost (RPO)',
    `0 of ${SECRETS}`,
    'each write had waited for cluster B (semi-synchronous)',
  );
  await writeSecrets(b, appToken, 'after');
}

export async function restartA(stage: Stage, { a, standbys, keys }: Clusters): Promise<void> {
  const nodes = [a, ...standbys];
  await Promise.all(nodes.map((node) => node.start()));
  await (standbys.length > 0 ? Promise.all(nodes.map(autoUnsealed)) : unseal(stage, a, keys));
}

export async function rejoin(stage: Stage, clusters: Clusters): Promise<void> {
  const { a, b, rootToken: token } = clusters;
  stage.scene('Restart cluster A and rejoin it as a DR secondary, without a wipe');
  await restartA(stage, clusters);
  await until('cluster A is fenced', async () => (await drStatus(a)).role === 'fenced');
  stage.say(
    'Cluster A has learned of the promotion and is fenced: it refuses clients, which prevents split brain.',
  );
  await stage.measure('rejoin', 'from the command until checksums match', async () => {
    await stage.cli(a, ['operator', 'dr', 'follow', '-dr-token=-'], {
      token,
      stdin: token,
      comment: 'with the root token, or else key shares',
      print: 'both',
    });
    const { bytes_received: bytes } = await inSync(stage, b, a);
    stage.record('rejoin transfer', `${(bytes / 1000).toFixed(0)} kB`, 'only the differences are sent');
  });
}

/** Throws unless every server shuts down cleanly. */
export async function shutDown({ a, standbys, b }: Clusters): Promise<void> {
  for (const node of [...standbys, a, b]) {
    const code = await node.stop('SIGTERM');
    if (code !== 0) throw new Error(`${node.name} exited with ${code}`);
  }
}
