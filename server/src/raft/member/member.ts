/**
 * The three ways in which a node becomes a running member of a Raft cluster: founding, joining and resuming. Each rejects with
 * Fault. The member's saved state has its credentials and the registry, the cluster's list of nodes, in which a pin (a public key
 * hash) identifies it. An isolated copy is a copy of a node's directory, and must not contact the original cluster.
 */
import { isDeepStrictEqual } from 'node:util';
import { messageOf } from '@holdfast/api/values';
import { type Bytes, text } from '@holdfast/core/base/bytes';
import { badRequest, Fault } from '@holdfast/core/base/refusal';
import { makeFolder } from '../../process/make-folder.ts';
import { Dialler } from './dialler.ts';
import {
  dataFolder,
  discardMember,
  ISOLATED_FORMAT,
  isIsolated,
  isolate,
  isolateIfCopy,
  type MemberState,
  parseState,
  readState,
  writeState,
} from './directory.ts';
import { endLeftover } from './etcd-process.ts';
import { findOriginal } from './find-original.ts';
import { type Credentials, newCa, newCredentials, newInstance, ownPin } from './identity.ts';
import { locationOf, movedTo, withoutOldMove } from './location.ts';
import type { MemberOptions, RaftMember } from './options.ts';
import { type RecoveryRequest, readRecoveryRequest } from './recovery.ts';
import { firstRegistry, mustKeepId, nodeWithPin, withNode } from './registry.ts';
import { RunningMember } from './running-member.ts';
import { createSocketFolder, removeSocketFolders } from './sockets.ts';
import { unsafePatchWarning, versionProblem } from './versions.ts';
import { logEnd } from './wal.ts';

export type { MemberOptions, RaftMember };

/** Starts a new cluster with this node as its only voter, in place of any member in the folder. Resolves when it accepts writes. */
export async function foundCluster(options: MemberOptions): Promise<RaftMember> {
  const { env, folder, self, etcd } = options;
  const unsafe = unsafePatchWarning(etcd.version);
  if (unsafe !== undefined) throw badRequest(unsafe);
  await takeFolder(folder);
  await discardMember(folder);
  const credentials = await newCredentials(env.crypto, await newCa(env.crypto));
  const pin = ownPin(env.crypto, credentials);
  const registry = firstRegistry({ ...self, etcdVersion: etcd.version }, pin);
  const state = await withCurrentLocation(options, {
    format: await formatOf(folder),
    ...credentials,
    registry,
  });
  return started(options, state, diallerOf(options, state), async (member) => {
    // Nothing is saved before the end, so a crash leaves a folder without a member.
    const memberId = await member.local.startAlone('found');
    await member.store.update((first) =>
      withNode(first, pin, { member: { id: memberId, serial: 1, voter: true } }),
    );
    await member.roster.setData({ memberId, served: true });
    member.run();
  });
}

/**
 * Joins an existing cluster. `grant` is what `RaftCluster.admit` returned. Replaces any member in the folder. The client works at
 * once.
 */
export async function joinCluster(options: MemberOptions, grant: Bytes): Promise<RaftMember> {
  let state: MemberState;
  try {
    state = parseState(text(grant));
  } catch (error) {
    throw new Fault(`cannot read the cluster's answer to the join: ${messageOf(error)}`);
  }
  await takeFolder(options.folder);
  if (state.format === ISOLATED_FORMAT) await isolate(options.folder, 'it joined an isolated copy');
  else if (await isIsolated(options.folder))
    throw new Fault('this node is an isolated copy: empty its storage directory to join this cluster');
  await discardMember(options.folder);
  state = await withCurrentLocation(options, state);
  return started(options, state, diallerOf(options, state), async (member) => {
    await writeState(options.folder, state);
    member.run();
  });
}

/** Restarts the member in the folder. Does not wait for a quorum. */
export async function resumeMember(options: MemberOptions): Promise<RaftMember> {
  const { env, folder, self, etcd } = options;
  await takeFolder(folder);
  const saved = await readState(folder);
  const recovering = { ...saved, registry: saved.former ?? saved.registry, former: undefined };
  const dialler = diallerOf(options, saved);
  const request = await readRecoveryRequest(options, recovering, dialler);
  const pin = ownPin(env.crypto, saved);
  const state = await withCurrentLocation(
    options,
    request === undefined
      ? { ...saved, recovery: undefined }
      : { ...withoutOldMove(recovering, pin, env.clock.now()), seen: undefined },
  );
  const node = nodeWithPin(state.registry, pin);
  if (node !== undefined && request === undefined) mustKeepId(node, self.id, folder);
  const problem = node && versionProblem({ id: node.id, etcdVersion: etcd.version }, state.registry);
  if (problem !== undefined) throw new Fault(problem);
  await isolateIfCopy(env, folder, () => findOriginal({ dialler, state, pin }, request?.listed));
  const next = { ...state, format: await formatOf(folder) };
  // Write the state only if one of these fields has changed, so that an ordinary start works on a full disk.
  const durable = (one: MemberState) => [one.format, one.recovery, locationOf(one, pin)];
  if (!isDeepStrictEqual(durable(next), durable(saved))) await writeState(folder, next);
  return started(options, next, dialler, async (member) => member.run(), request);
}

async function withCurrentLocation(
  { env, folder, self }: MemberOptions,
  state: MemberState,
): Promise<MemberState> {
  const pin = ownPin(env.crypto, state);
  const location = locationOf(state, pin);
  if (location === undefined) return state;
  if (location.address === self.address) return { ...state, place: location };
  // A damaged log is found and replaced when etcd starts.
  const end = await logEnd(dataFolder(folder)).catch(() => undefined);
  return movedTo(state, pin, self.address, { index: end?.index || undefined, time: env.clock.now() });
}

async function formatOf(folder: string): Promise<MemberState['format']> {
  return (await isIsolated(folder)) ? ISOLATED_FORMAT : 1;
}

function diallerOf({ env, performanceMultiplier }: MemberOptions, credentials: Credentials): Dialler {
  return new Dialler(env.crypto, newInstance(credentials), performanceMultiplier);
}

async function takeFolder(folder: string): Promise<void> {
  await makeFolder(folder, 0o700);
  await endLeftover(folder);
}

async function started(
  options: MemberOptions,
  state: MemberState,
  dialler: Dialler,
  begin: (member: RunningMember) => Promise<void>,
  request?: RecoveryRequest,
): Promise<RaftMember> {
  const env = { ...options.env, log: options.env.log.named('storage.raft') };
  const warning = unsafePatchWarning(options.etcd.version);
  if (warning !== undefined) env.log.write('warn', warning, { path: options.etcd.path });
  await removeSocketFolders(options.folder);
  const member = new RunningMember(
    { ...options, env },
    state,
    dialler,
    await createSocketFolder(options.folder),
    request,
  );
  try {
    await member.listen();
    await begin(member);
    return member;
  } catch (error) {
    await member.close();
    throw error;
  }
}
