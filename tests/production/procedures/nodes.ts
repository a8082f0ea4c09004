/** Outages that need no failover. */
import assert from 'node:assert/strict';
import type { OnCall } from '../on-call.ts';
import { untilOutput } from '../waiting.ts';

export async function nodeIsDown(call: OnCall): Promise<void> {
  const { primary, secondary, writers } = call;
  const lost = await primary.active();
  await lost.stop('SIGKILL');
  await writers.nextWrite();
  await call.isSentTo(secondary, 'a-node-is-down');
  const other = primary.servers.find((server) => server !== lost) ?? assert.fail();
  await call.watch(other, 'operator dr status -brief', /primary, 2 of 3 nodes up$.*^Problem: +The node /ms);
  await primary.resume([lost]);
  await call.watch(primary, 'operator dr status -brief', /primary, 3 of 3 nodes up$/m);
}

export async function serverIsSealed(call: OnCall): Promise<void> {
  const { primary, secondary } = call;
  const sealed = await primary.active();
  await call.run(sealed, 'operator seal');
  await call.isSentTo(secondary, 'a-server-is-sealed');
  let output = '';
  for (const share of call.shares) output = await call.run(sealed, `operator unseal ${share}`, { token: '' });
  assert.match(output, /^Sealed +false$/m);
}

export async function secondaryIsBehind(call: OnCall): Promise<void> {
  const { primary, secondary, writers } = call;
  await secondary.stop('SIGKILL');
  await writers.nextWrite();
  await call.isSentTo(primary, 'the-dr-secondary-is-behind-or-not-ready');
  // This report names an outage, which `attempt` would take for its own.
  await untilOutput(
    async () => call.deployment.cli(await primary.active(), ['operator', 'dr', 'doctor']),
    ({ status, stdout }) => status === 2 && /^readiness +stop/m.test(stdout),
  );
  await secondary.resume();
  await call.watch(primary, 'operator dr doctor', /^nodes +go/m);
}
