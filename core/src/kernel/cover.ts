/**
 * Which requests depend on the secondaries, under a write lease or in synchronous mode. With both off, a request pays for
 * `isGuarded` alone.
 */
import type { World } from '../logical/reach.ts';
import { durabilityBelow } from '../mounts/durability.ts';
import { mountPath } from '../mounts/mount-path.ts';
import { findMount } from '../mounts/table.ts';
import type { Pass } from './pass.ts';
import { SYSTEM_MOUNT } from './system-mount.ts';

export const DURABILITY_HEADER = 'x-holdfast-durability';

/** A lease is as durable as the mount that made it, and an import as the mount that it fills. */
const OF_OTHER_MOUNTS = /^sys\/(?:import\/|(?:leases\/)?(?:renew|revoke))/;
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

/** The world of a handler that stores a password before it sets it outside: the secondaries have it first. */
export function coveredWorld(pass: Pass, world: World): World {
  // A read stores only what it could compute again, such as a CRL.
  if (!isGuarded(pass) || (pass.request.operation === 'read' && !pass.admitted)) return world;
  const covered =
    (write: World['write']): World['write'] =>
    async (work) => {
      await admit(pass);
      const result = await write(work);
      await confirm(pass);
      return result;
    };
  return { ...world, write: covered(world.write), writeAll: covered(world.writeAll) };
}

function isGuarded(pass: Pass): boolean {
  const { mount, declaration } = pass.target;
  const { guardsAll } = pass.core.replication.guard;
  if (mount !== SYSTEM_MOUNT) return guardsAll || mount.config.durability !== undefined;
  if (!guardsAll) return OF_OTHER_MOUNTS.test(pass.request.path);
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
function vouchesForState({ request, response, envelope, target }: Pass): boolean {
  if (request.operation === 'read' || request.operation === 'list' || response === undefined) return false;
  const content =
    envelope?.['data'] ?? envelope?.['auth'] ?? envelope?.['wrap_info'] ?? response.bare ?? response.raw;
  return content === undefined || target.route.endpoint.path.includes('revoke');
}

async function admit(pass: Pass): Promise<void> {
  const { guard } = pass.core.replication;
  await guard.admit(guard.wanted(await durabilityOfMount(pass)));
  pass.admitted = true;
}

async function confirm(pass: Pass): Promise<void> {
  const { guard } = pass.core.replication;
  if (!pass.admitted) await admit(pass);
  const ofMount = await durabilityOfMount(pass);
  if (guard.guardsAll || ofMount !== undefined) pass.durability = await guard.confirm(guard.wanted(ofMount));
}

async function durabilityOfMount({ core, request, target, validated }: Pass): Promise<number | undefined> {
  if (!OF_OTHER_MOUNTS.test(request.path)) return target.mount.config.durability;
  const { lease_id: id, url_lease_id: inPath, prefix, mount } = validated?.fields ?? {};
  const path = mountPath(String(id || inPath || prefix || mount || ''));
  const found = await core.store.read((tx) => findMount(tx, path));
  if (found !== undefined || !prefix) return found?.mount.config.durability;
  // Other mounts below the prefix may follow the server.
  const below = await core.store.read((tx) => durabilityBelow(tx, path));
  return below && Math.max(below, core.replication.guard.wanted(undefined));
}
