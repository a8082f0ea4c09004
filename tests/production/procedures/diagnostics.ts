/** The commands with which the other sections of the runbook diagnose a problem. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { eventually } from '../../../tools/cluster/eventually.ts';
import { type OnCall, standbyOf } from '../on-call.ts';

const ON_BOTH_SITES: Readonly<Record<string, RegExp>> = {
  status: /^Sealed +false$/m,
  'operator dr status': /frankfurt|dublin/,
  'operator dr readiness': /link/,
  'operator dr doctor': /^(?=.*frankfurt)(?=.*dublin)/s,
  'operator dr backup status': /backups/,
  'operator dr auto-failover status': /observe/,
  'operator dr hooks status': /hook/i,
  'operator dr stranded': /no stranded writes/,
  'operator raft list-peers': /leader/,
  'operator raft autopilot state': /^Healthy: +true$/m,
};

const INTACT = /corrupted_root:false/;

export async function diagnostics(call: OnCall): Promise<void> {
  const { primary, secondary, deployment } = call;
  for (const site of deployment.sites) {
    const standby = await standbyOf(site);
    for (const [command, expected] of Object.entries(ON_BOTH_SITES))
      await call.watch(standby, command, expected);

    const { launch, configFile } = standby.node;
    const diagnose = [launch.program ?? assert.fail(), 'operator', 'diagnose', `-config=${configFile}`];
    const [program = '', ...args] = [...(launch.prefix ?? []), ...diagnose];
    await eventually(
      () => promisify(execFile)(program, args).catch((error) => error),
      // Exit code 2 is for warnings, such as one about this machine's swap.
      ({ code = 0, stdout }) => [0, 2].includes(code) && /quorum/i.test(stdout),
    );
  }
  await call.watch(primary, 'read sys/seal-backend-status', /^healthy +true$/m);
  assert.match(await call.run(primary, 'write -f sys/replication/merkle-check'), INTACT);
  assert.match(await call.run(secondary, 'write -f sys/replication/dr/secondary/merkle-check'), INTACT);
  await call.run(primary, 'operator dr backup verify');
  await call.run(secondary, 'operator dr drill');
}
