/**
 * Which requests depend on the secondaries, under a write lease or in synchronous mode. With both off, a request pays for
 * `isGuarded` alone.
 */
import type { ExternalContext } from '../../../model/logical/external-call.ts';
import { SAFETY_TEXT } from '../../../replication/dr/safety/texts.ts';
import { type DurabilityDemand, UnconfirmedWrite } from '../../../replication/dr/safety/write-guard.ts';
import type { Pass } from '../matrix/pass.ts';
import { SYSTEM_MOUNT } from '../routing/system-mount.ts';
import { changesOtherMounts, demandsOf } from './mount-demands.ts';

export const DURABILITY_HEADER = 'x-holdfast-durability';

/** Operators bring secondaries back through these paths. */
const OF_REPLICATION = 'sys/replication/';

/** Before a commit, which waits for the request's audit line too. `writes` is false for one that stores nothing. */
export function beforeCommit(pass: Pass, writes: boolean): Promise<void> | undefined {
  if (!writes || !isGuarded(pass)) return pass.requestLine;
  return admit(pass).then(() => pass.requestLine);
}

/** Holds the answer back until what it promises is as durable as its mount says. */
export function awaitSecondaries(pass: Pass): Promise<void> | undefined {
  return isGuarded(pass) && (pass.admitted || vouchesForState(pass)) ? confirm(pass) : undefined;
}

/** Whether the answer says that something is gone, which only the node that hears the secondaries may. */
export function needsSecondaries(pass: Pass): boolean {
  return isGuarded(pass) && vouchesForState(pass);
}

/** Whether `coveredWorld` confirms each write. A read stores only what it could compute again, such as a CRL. */
export function isCovered(pass: Pass): boolean {
  return isGuarded(pass) && (pass.request.operation !== 'read' || pass.admitted !== undefined);
}

/** The world of a handler that stores a password before it sets it outside: the secondaries have it first. */
export function coveredWorld(pass: Pass, world: ExternalContext): ExternalContext {
  const held = refusalByExport(pass);
  // An export must not miss even what a read stores. Earlier requests have ended with its role change.
  if (held !== undefined)
    return { ...world, write: () => Promise.reject(held), writeAll: () => Promise.reject(held) };
  if (!isCovered(pass)) return world;
  const covered =
    (write: ExternalContext['write']): ExternalContext['write'] =>
    async (work) => {
      await admit(pass);
      const result = await write(work);
      pass.intended = true;
      await confirm(pass);
      return result;
    };
  return { ...world, write: covered(world.write), writeAll: covered(world.writeAll) };
}

/** For writes that a plugin commits itself. The answer then waits for the secondaries. */
export async function admitWrites(pass: Pass): Promise<void> {
  if (pass.admitted === undefined && isGuarded(pass)) await admit(pass);
}

/** A 503 says that nothing was written. That is wrong once the intent is stored, and perhaps carried out. Otherwise it names an export that is the cause. */
export function afterIntent(pass: Pass, failure: unknown): unknown {
  if (!(failure instanceof UnconfirmedWrite) || failure.status !== 503) return failure;
  if (pass.intended) return new UnconfirmedWrite(504, SAFETY_TEXT.interrupted);
  return refusalByExport(pass) ?? failure;
}

/** Defined while an export stops writes. A request worker hands every write to the main thread. */
export function refusalByExport(pass: Pass): UnconfirmedWrite | undefined {
  return !pass.isOnWorker && pass.core.replication.guard.isHeld
    ? new UnconfirmedWrite(503, SAFETY_TEXT.heldForExport)
    : undefined;
}

function isGuarded(pass: Pass): boolean {
  const { declaration, route } = pass.target;
  // The token of sys/mfa/validate is as durable as those of its auth mount.
  const mount = pass.response?.admitted?.mount ?? pass.target.mount;
  if (!pass.core.replication.guard.guardsAll)
    return mount.config.durability !== undefined || changesOtherMounts(route.endpoint);
  if (mount !== SYSTEM_MOUNT) return true;
  return !declaration.outsideTransaction && !pass.request.path.startsWith(OF_REPLICATION) && !activates(pass);
}

/** A new secondary unwraps its activation token. */
function activates({ response }: Pass): boolean {
  return response?.wrappedAt?.startsWith(OF_REPLICATION) === true;
}

/**
 * A deletion or revocation that is sent again finds nothing to write, and its success still says that the thing is gone.
 * Requests that only compute, such as an encryption, answer with data.
 */
function vouchesForState({ request, response, envelope, target, forwarding }: Pass): boolean {
  // The performance primary has vouched for it.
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

async function confirm(pass: Pass): Promise<void> {
  pass.durability = await pass.core.replication.guard.confirm(pass.admitted ?? (await admit(pass)));
}
