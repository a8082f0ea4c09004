/** The export to OpenBao, beside the restore of the same secrets from a snapshot in Vault's format. */
import { runCli } from '../../tools/cluster/cli.ts';
import { measurement } from '../measurement.ts';
import { atMost } from '../results/figure.ts';
import { alternate } from '../rig/turns.ts';
import { openBao, vaultSnapshot } from '../rig/vault-snapshot.ts';
import { costOf, type Job, mustServe, newServer, restore } from './vault-snapshot.ts';

const RESTORE_TIMES_MAX = 1.5;

export const exportData = measurement({
  about: "an export to OpenBao, with its dry run and verification, beside the restore from Vault's format",
  sizes: { secrets: 100_000, rounds: 3 },
  prepare: (run, { secrets }) => vaultSnapshot(run, secrets),
  async measure(run, { secrets, rounds }) {
    const job = { run, secrets, ...(await vaultSnapshot(run, secrets)) };
    const restoreTurn = async () => {
      await using server = await newServer(job);
      return await costOf(job, [server], () => restore(job, server));
    };
    const tell = await alternate(run, rounds, () => exportTurn(job), {
      name: 'the restore',
      turn: restoreTurn,
    });
    tell('seconds', 'duration', 's', atMost(RESTORE_TIMES_MAX, 'ratio'));
    tell('cpuUs', 'CPU per secret', 'µs');
    tell('anonymousMb', 'peak anonymous memory', 'MB', atMost(1, 'ratio'));
  },
});

async function exportTurn(job: Job) {
  await using server = await newServer(job);
  await restore(job, server);
  // The memory of the restore is not the export's.
  await server.node.stop();
  await server.open();
  await mustServe(job, server);
  await using target = await newServer(job, openBao());
  await target.client.call('DELETE', 'sys/mounts/secret');
  const env = {
    ...server.node.clientEnv(server.keys.token),
    VAULT_TARGET_TOKEN: target.keys.token,
    VAULT_TARGET_CACERT: target.node.tls.caFile,
  };
  return await costOf(job, [server], async () => {
    const stdin = `${target.keys.share}\n${server.keys.share}`;
    const { status, stdout, stderr } = await runCli(['operator', 'export', `-to=${target.node.address}`], {
      env,
      stdin,
    });
    if (status !== 0) throw new Error(stdout + stderr);
    await mustServe(job, target);
  });
}
