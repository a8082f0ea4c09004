/**
 * The steps of `operator deploy up` that make the two clusters a DR pair. Each function is idempotent, and throws `Pending` to be
 * retried.
 */

import type { AutoFailoverStatus } from '@holdfast/api/auto-failover';
import type { AnyStatus } from '@holdfast/api/dr-status';
import { DR_STATUS } from '../../../../client/dr-status.ts';
import { Failure } from '../../../../failure.ts';
import { checkOnCallToken, onCallToken } from './access.ts';
import { checkEmpty } from './checks.ts';
import type { Cluster } from './cluster.ts';
import { awaitVoters } from './initialize.ts';
import { allowing, DR, hasStatus, Pending, reasonOf } from './requests.ts';
import type { Rebuild } from './state.ts';

/** The error when the primary's cluster port is unreachable, as during an election. */
const CONNECTION_FAILED = 'code = Unavailable';

export async function enablePrimary(primary: Cluster): Promise<void> {
  if ((await primary.activeNode()).replication_dr_mode === 'primary') return;
  await primary.send(`${DR}/primary/enable`, {});
}

/**
 * Enables the second site as a DR secondary. The request of an interrupted run may still be under way, and revoking its
 * activation token would leave a secondary that can never connect. So a stored token is tried again, and replaced only after the
 * second site has refused it.
 */
export async function enableSecondary(primary: Cluster, secondary: Cluster, caPem: string): Promise<void> {
  const { run } = primary;
  const isEnabled = async () => (await secondary.activeNode()).replication_dr_mode !== 'disabled';
  if (await isEnabled()) return;
  const { address } = await primary.activeNode();
  const stored = run.state.activationToken;
  try {
    const token = stored || (await newActivationToken(primary, secondary.site.name));
    await checkEmpty(secondary);
    run.state.activationToken = token;
    run.save();
    await secondary.send(`${DR}/secondary/enable`, { token, ca_cert: caPem, primary_api_addr: address });
  } catch (error) {
    if (hasStatus(error, 400) && error.body.includes(CONNECTION_FAILED)) {
      // This request has used the token up, so no other can succeed with it.
      run.state.activationToken = '';
      throw new Pending(reasonOf(error));
    }
    if (!stored || !(error instanceof Failure || hasStatus(error, 400, 403))) throw error;
    if (await isEnabled()) return;
    if (error instanceof Failure) throw error;
    run.state.activationToken = '';
    throw new Pending(`${secondary.site.name} needs a new activation token`);
  }
}

/** Waits until the secondary has every write that the primary has now. */
export async function awaitReplication(primary: Cluster, secondary: Cluster): Promise<void> {
  const { name } = secondary.site;
  const setId = (await primary.activeNode()).replication_dr_set_id;
  const own = await statusOf(primary);
  if (own === undefined) await checkOnCallToken(primary);
  const written = own?.last_wal ?? 0;
  await primary.run.until(async () => {
    const { replication_dr_mode: mode, replication_dr_set_id } = await secondary.activeNode();
    if (mode === 'bootstrapping') throw new Pending(`${name} has not completed its initial sync`);
    if (mode !== 'secondary' || replication_dr_set_id !== setId)
      throw new Failure(
        2,
        `${name} is no longer a DR secondary of ${primary.site.name}. It may hold data, so it is left as it is.`,
      );
    const status = await statusOf(secondary);
    if (own && !status) throw new Pending(`${name} does not show its status to the on-call token`);
    if (status && (status.state !== 'stream-wals' || (status.last_wal ?? 0) < written))
      throw new Pending(`${name} has not caught up: ${status.last_error || status.state}`);
  });
}

/** Waits until the secondary has caught up, and all its nodes are unsealed voters that report the DR secondary mode. */
export async function awaitSecondary(primary: Cluster, secondary: Cluster): Promise<void> {
  await awaitReplication(primary, secondary);
  await primary.run.until(async () => {
    await awaitVoters(secondary, onCallToken(primary.run));
    // With a Shamir seal, a standby node looks healthy until it finds the primary's data, and then seals itself.
    const late = (await secondary.nodes()).find((node) => node.replication_dr_mode !== 'secondary');
    if (late) throw new Pending(`${late.address} has not opened the data of ${primary.site.name}`);
  });
}

/**
 * Configures automatic failover. A mode that an operator has set is kept, and the default is `observe`. `former` is the setting
 * that a rebuild has turned off.
 */
export async function useWitness(
  primary: Cluster,
  secondary: Cluster,
  former?: Rebuild['failover'],
): Promise<void> {
  const path = `${DR}/auto-failover`;
  const { mode } = await primary.read<AutoFailoverStatus>(path);
  const settings = mode === 'off' ? { mode: 'observe', ...former } : primary.run.state.rebuild && { mode };
  if (settings)
    await primary.send(path, { ...settings, secondary: secondary.site.name }).catch((error: unknown) => {
      // The server also refuses while the secondary reconnects, and after one failed call to the witness.
      throw hasStatus(error, 400) ? new Pending(reasonOf(error)) : error;
    });
  const { witness, armed, paused, reason } = await primary.read<AutoFailoverStatus>(path);
  if (witness?.state !== 'reachable')
    throw new Pending(
      `${primary.site.name} has not reached the witness: ${witness?.error || 'no response yet'}`,
    );
  if (witness.secondary_error)
    throw new Pending(`${secondary.site.name} cannot use the witness: ${witness.secondary_error}`);
  if (settings?.mode === 'on' && !armed && !paused)
    throw new Pending(`automatic failover is not armed: ${reason}`);
}

/** Checks that the secondary could take over. A failed readiness check throws `Pending`, and a warning is printed. */
export async function checkReadiness(primary: Cluster, secondary: Cluster): Promise<void> {
  const { run, site } = secondary;
  await awaitVoters(primary);
  await awaitSecondary(primary, secondary);
  const checks = (await statusOf(secondary))?.verdict?.checks;
  const texts = (state: string) =>
    (checks ?? [])
      // New key shares are always untested, and on-call does not need them.
      .filter((check) => check.state === state && !(check.name === 'keys' && state === 'warn'))
      .map(({ reason, remedy }) => `${reason} ${remedy}`.trim());
  if (texts('stop').length > 0)
    throw new Pending(`${site.name} cannot take over: ${texts('stop').join(' ')}`);
  for (const text of checks
    ? texts('warn')
    : ['Its readiness is unknown, because its status endpoints are closed.'])
    run.options.call.terminal.warn(`WARNING: ${site.name}: ${text}`);
}

async function newActivationToken(primary: Cluster, id: string): Promise<string> {
  const create = () =>
    primary.send<{ wrap_info: { token: string } }>(`${DR}/primary/secondary-token`, { id });
  const created = await create().catch(async (error: unknown) => {
    if (!hasStatus(error, 400) || !error.body.includes('already exists')) throw error;
    await primary.send(`${DR}/primary/revoke-secondary`, { id });
    return create();
  });
  return created.wrap_info.token;
}

/** Reads the DR status. Undefined without a valid token. */
function statusOf(cluster: Cluster): Promise<AnyStatus | undefined> {
  return cluster.read<AnyStatus>(DR_STATUS, onCallToken(cluster.run)).catch(allowing(404));
}
