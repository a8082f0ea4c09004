/**
 * Decides which requests must wait for the DR secondaries. Under a write lease or in synchronous mode a request is *guarded*: the
 * write guard admits it before its commit, and confirms afterwards that enough secondaries have it. Semi-synchronous replication
 * refuses nothing, so it needs only the confirmation. A `Pass` is the state of one request.
 */
import type { ExternalContext } from '../../../model/logical/external-call.ts';
import { SAFETY_TEXT } from '../../../replication/dr/safety/texts.ts';
import { type DurabilityDemand, UnconfirmedWrite } from '../../../replication/dr/safety/write-guard.ts';
import type { Pass } from '../matrix/pass.ts';
import { SYSTEM_MOUNT } from '../routing/system-mount.ts';
import { changesOtherMounts, demandOfMount, demandsOf } from './mount-demands.ts';

export const DURABILITY_HEADER = 'x-holdfast-durability';

/** These paths are never guarded, because operators use them to reconnect secondaries. */
const REPLICATION_PREFIX = 'sys/replication/';

/**
 * Runs before a commit: waits for the write guard's admission and for the request's audit line. `writes` is false for a commit
 * that stores nothing.
 */
export function beforeCommit(pass: Pass, writes: boolean): Promise<void> | undefined {
  pass.hasWritten ||= writes;
  if (!writes || !isGuarded(pass)) return pass.requestLine;
  return admit(pass).then(() => pass.requestLine);
}

/** Delays the response until its result is as durable as the mount requires. */
export function awaitSecondaries(pass: Pass): Promise<void> | undefined {
  if (isGuarded(pass)) return pass.admitted || assertsState(pass) ? confirm(pass) : undefined;
  return isSemiSynchronous(pass) && (pass.hasWritten || assertsState(pass))
    ? confirm(pass, [demandOfMount(pass.core, pass.target.mount)])
    : undefined;
}

/**
 * Whether the response asserts that something is deleted. Only the node that receives the secondaries' acknowledgements may send
 * it.
 */
export function needsSecondaries(pass: Pass): boolean {
  return (isGuarded(pass) || isSemiSynchronous(pass)) && assertsState(pass);
}

/**
 * Whether `coveredExternalContext` waits for the secondaries after each write. It normally does not for a read request, which
 * stores only what it could compute again, such as a CRL.
 */
export function isCovered(pass: Pass): boolean {
  return isGuarded(pass) && (pass.request.operation !== 'read' || pass.admitted !== undefined);
}

/**
 * Wraps a handler's ExternalContext so that each write waits for the secondaries. They then have a stored password before the
 * handler sets it in the external system.
 */
export function coveredExternalContext(pass: Pass, external: ExternalContext): ExternalContext {
  const held = refusalByExport(pass);
  // While an export stops writes, even a read may store nothing, because the export would miss it. Earlier requests have ended
  // with the export's role change.
  if (held !== undefined)
    return { ...external, write: () => Promise.reject(held), writeAll: () => Promise.reject(held) };
  const waits = isCovered(pass);
  if (!waits && pass.request.operation === 'read') return external;
  const covered =
    (write: ExternalContext['write']): ExternalContext['write'] =>
    async (work) => {
      pass.hasWritten = true;
      if (!waits) return write(work);
      await admit(pass);
      const result = await write(work);
      pass.intended = true;
      await confirm(pass);
      return result;
    };
  return { ...external, write: covered(external.write), writeAll: covered(external.writeAll) };
}

/** Runs the write guard's admission for writes that a plugin commits itself. The response then waits for the secondaries. */
export async function admitWrites(pass: Pass): Promise<void> {
  if (pass.admitted === undefined && isGuarded(pass)) await admit(pass);
}

/**
 * Adjusts a 503 of the write guard, which means that nothing was written. If the handler has already stored a planned external
 * change (its intent), and perhaps executed it, the error becomes a 504. Otherwise it names the export, if one is the cause.
 */
export function afterIntent(pass: Pass, failure: unknown): unknown {
  if (!(failure instanceof UnconfirmedWrite) || failure.status !== 503) return failure;
  if (pass.intended) return new UnconfirmedWrite(504, SAFETY_TEXT.interrupted);
  return refusalByExport(pass) ?? failure;
}

/**
 * Returns the refusal for a write while an export stops writes, or else undefined. A request worker hands every write to the main
 * thread.
 */
export function refusalByExport(pass: Pass): UnconfirmedWrite | undefined {
  return !pass.isOnWorker && pass.core.replication.guard.isHeld
    ? new UnconfirmedWrite(503, SAFETY_TEXT.heldForExport)
    : undefined;
}

/**
 * Whether the write guard applies to the request: to almost all of them if it guards the whole cluster, and otherwise to those
 * that may change a synchronous mount.
 */
function isGuarded(pass: Pass): boolean {
  // The token of sys/mfa/validate is as durable as those of its auth mount.
  const mount = pass.response?.admitted?.mount ?? pass.target.mount;
  if (!pass.core.replication.guard.guardsAll)
    return mount.config.durability !== undefined || changesOtherMounts(pass.target.route.endpoint);
  return mount !== SYSTEM_MOUNT || !managesCluster(pass);
}

function isSemiSynchronous(pass: Pass): boolean {
  if (!pass.core.replication.guard.isSemiSynchronous || isRepeatable(pass)) return false;
  return pass.target.mount !== SYSTEM_MOUNT || !managesCluster(pass);
}

/** Whether a client can simply repeat the request if a failover loses it: a login, a new token or a renewal. */
function isRepeatable({ target: { declaration, route } }: Pass): boolean {
  return declaration.access === 'login' || route.endpoint.renews === true || route.endpoint.logsIn === true;
}

/** Whether a request to `sys/` is about the node or its replication, and so never waits. */
function managesCluster(pass: Pass): boolean {
  const { request, target } = pass;
  return (
    target.declaration.outsideTransaction || request.path.startsWith(REPLICATION_PREFIX) || activates(pass)
  );
}

/** Whether the request is a new secondary unwrapping its activation token. */
function activates({ response }: Pass): boolean {
  return response?.wrappedAt?.startsWith(REPLICATION_PREFIX) === true;
}

/**
 * Whether a success asserts something about the stored state. A repeated deletion or revocation writes nothing, but its success
 * still says that the item is deleted. Requests that only compute, such as an encryption, return data.
 */
function assertsState({ request, response, envelope, target, forwarding }: Pass): boolean {
  // The performance primary has already waited for its secondaries.
  if (forwarding !== undefined) return false;
  if (request.operation === 'read' || request.operation === 'list' || response === undefined) return false;
  const content =
    envelope?.['data'] ?? envelope?.['auth'] ?? envelope?.['wrap_info'] ?? response.bare ?? response.raw;
  return content === undefined || target.route.endpoint.revokes !== undefined;
}

async function admit(pass: Pass): Promise<readonly DurabilityDemand[]> {
  const demands = await demandsOf(pass);
  await pass.core.replication.guard.admit(demands);
  pass.admitted = demands;
  return demands;
}

async function confirm(pass: Pass, demands = pass.admitted): Promise<void> {
  const { guard } = pass.core.replication;
  pass.durability = await guard.confirm(demands ?? (await admit(pass)), isRepeatable(pass));
}
