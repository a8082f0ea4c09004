/** The scenes of `--witness`: a failover and a rejoin that nobody starts. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { AutoFailoverStatus } from '@holdfast/api/auto-failover';
import type { WitnessBucket } from '../../server/src/witness/testing/bucket.ts';
import { healthOf, until } from '../cluster/node.ts';
import { type Clusters, drStatus, inSync, restartA, SECRETS, verifySecrets, writeSecrets } from './scenes.ts';
import type { Stage } from './stage.ts';

const COMMAND = ['operator', 'dr', 'auto-failover'];
/** The defaults are 10 s and 30 s. */
const TTL_SECONDS = 4;
const DELAY_SECONDS = 6;

export async function arm(
  stage: Stage,
  { a, rootToken: token }: Clusters,
  witness: WitnessBucket,
): Promise<void> {
  stage.scene('Turn on automatic failover, with a witness at a third site');
  stage.say(
    'The demo itself serves a small S3 bucket as the witness. etcd and PostgreSQL work too. Every node has this block:',
  );
  for (const line of witness.stanza.split('\n')) stage.say(`  ${line}`);
  const settings = ['-mode=on', `-delay=${DELAY_SECONDS}s`, `-ttl=${TTL_SECONDS}s`, '-max-loss=0'];
  await stage.cli(a, [...COMMAND, 'configure', ...settings], { token, print: 'nothing' });
  let status: AutoFailoverStatus | undefined;
  await until(
    () => `automatic failover is not armed: ${status?.reason}`,
    async () => {
      status = (await drStatus(a)).auto_failover;
      return status?.armed;
    },
  );
  await stage.cli(a, [...COMMAND, 'status'], { token });
}

export async function loseSite(
  stage: Stage,
  { a, standbys, b, rootToken }: Clusters,
  token: string,
): Promise<void> {
  stage.scene('Kill cluster A (SIGKILL): cluster B promotes itself, and a client carries on');
  const caFile = join(b.folder, 'both-clusters.pem');
  writeFileSync(caFile, [a, b].map(({ tls }) => readFileSync(tls.caFile, 'utf8')).join('\n'));
  const env = { VAULT_ADDR: `${a.address},${b.address}`, VAULT_CACERT: caFile };
  const put = (comment: string) =>
    stage.cli(a, ['kv', 'put', '-mount=secret', '-field=version', 'job', 'state=running'], {
      token,
      env,
      comment,
      host: 'client',
    });
  stage.say(`The client has VAULT_ADDR=${env.VAULT_ADDR}`);
  await put('goes to cluster A');
  await writeSecrets(a, token, 'last');
  await Promise.all([a, ...standbys].map((node) => node.stop('SIGKILL')));
  stage.say(
    `Cluster A is gone. Cluster B waits ${DELAY_SECONDS} s, then claims the witness's record. Nobody enters a key share.`,
  );
  await stage.measure(
    'failover (RTO)',
    `from the outage to the next write, with a delay of ${DELAY_SECONDS} s`,
    async () => {
      await until('cluster B promotes itself', async () => (await healthOf(b)) === 200);
      await put('the same command and token: goes to cluster B');
    },
  );
  await verifySecrets(b, token, 'last');
  stage.record('writes lost (RPO)', `0 of ${SECRETS}`, 'written just before the outage, with max_loss = 0');
  await stage.cli(b, ['operator', 'dr', 'report'], { token: rootToken });
}

export async function regainSite(stage: Stage, clusters: Clusters): Promise<void> {
  const { a, b, rootToken: token } = clusters;
  stage.scene('Restart cluster A: it follows cluster B by itself, and nothing fails back');
  await restartA(stage, clusters);
  await stage.measure('rejoin', 'from the unseal until checksums match, without a command', () =>
    inSync(stage, b, a),
  );
  await stage.cli(b, [...COMMAND, 'status'], { token });
}
