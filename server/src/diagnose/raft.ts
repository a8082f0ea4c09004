/**
 * Checks of `operator diagnose`: whether a Raft node would return to its cluster after a restart, and whether the cluster keeps
 * its quorum meanwhile. A member of a cluster runs etcd for the consensus. Its state file has the registry, the list of the
 * cluster's nodes, in which a node is identified by its `pin`, the hash of its public key.
 */

import { readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { messageOf } from '@holdfast/api/values';
import type { Env } from '@holdfast/core/base/env';
import { Fault } from '@holdfast/core/base/refusal';
import { idAndAddress } from '@holdfast/core/cluster/raft/self';
import type { JoinTarget } from '@holdfast/core/model/ha/join-target';
import type { Environment } from '../config/assemble.ts';
import type { ServerConfig } from '../config/server-config.ts';
import { multiplierOf, type RaftConfig } from '../config/storage-stanza.ts';
import { addressesOf, call } from '../raft/join-calls.ts';
import { Dialler } from '../raft/member/dialler.ts';
import {
  exists,
  hasMember,
  isIsolated,
  type MemberState,
  parseState,
  peersFile,
  STATE_FILE,
} from '../raft/member/directory.ts';
import { findEtcd } from '../raft/member/find-etcd.ts';
import { newInstance, ownPin } from '../raft/member/identity.ts';
import { listedNodes } from '../raft/member/recovery.ts';
import { mustKeepId, type NodeRecord, nodeWithPin, votes } from '../raft/member/registry.ts';
import { createSocketFolder } from '../raft/member/sockets.ts';
import { unsafePatchWarning, versionProblem } from '../raft/member/versions.ts';
import { NodeId } from '../raft/node-id.ts';
import { MEMBER_FOLDER } from '../storage/open-storage.ts';
import type { Check } from './check.ts';
import { checkQuorum, REMOVED } from './quorum.ts';

type Config = ServerConfig & { readonly storage: RaftConfig };

const JOIN_CALL_MS_MAX = 5000;
const DISCOVERY_MS_MAX = 20_000;

/**
 * Checks the etcd binary, this node's membership, and the quorum. For a node that has not joined yet, the last check tries the
 * `retry_join` targets.
 */
export async function checkRaft(
  parent: Check,
  config: Config,
  environment: Environment,
  { crypto }: Env,
): Promise<void> {
  const { storage } = config;
  const { retryJoin } = storage.raft;
  const folder = join(storage.path, MEMBER_FOLDER);
  const state = (await hasMember(folder))
    ? await parsedFile<MemberState>(join(folder, STATE_FILE), parseState)
    : undefined;
  const self = state && nodeWithPin(state.registry, ownPin(crypto, state));
  const nodeId = await NodeId.read(storage);
  const diallerOf = (member: MemberState) => new Dialler(crypto, newInstance(member), multiplierOf(storage));
  if (state === undefined && retryJoin.length === 0)
    return parent.skip('a single node needs no etcd and no peers');
  await parent.child('Check etcd', async (check) => {
    const { path, version } = await findEtcd(environment);
    check.note(`${path} is etcd ${version}`);
    const problem = state && self && versionProblem({ id: self.id, etcdVersion: version }, state.registry);
    if (problem !== undefined) check.fail(problem);
    const warning = unsafePatchWarning(version);
    if (warning !== undefined) check[state === undefined ? 'fail' : 'warn'](warning);
    await rm(await createSocketFolder(state === undefined ? storage.path : folder), {
      recursive: true,
      force: true,
    });
  });
  await parent.child('Check Raft Membership', async (check) => {
    // A start generates the ID of a new node.
    const id = nodeId.value ?? (state === undefined ? 'unnamed' : undefined);
    const configured = idAndAddress(id, config.disableClustering ? '' : config.clusterAddr);
    if (state === undefined) check.note('this node is not a member of a cluster');
    else
      await checkMembership(check, configured, folder, self, () =>
        listedNodes(
          peersFile(folder),
          { id: configured.id, pin: ownPin(crypto, state) },
          state.former ?? state.registry,
          diallerOf(state),
        ),
      );
  });
  await parent.child('Check For Raft Quorum', async (check) => {
    if (state === undefined || self === undefined) {
      await Promise.all(retryJoin.map((target) => checkJoinTarget(check, target)));
    } else {
      await checkQuorum(check, diallerOf(state), state.registry, self, multiplierOf(storage));
    }
  });
}

async function checkMembership(
  check: Check,
  { id, address }: ReturnType<typeof idAndAddress>,
  folder: string,
  self: NodeRecord | undefined,
  readListed: () => ReturnType<typeof listedNodes>,
): Promise<void> {
  if (await isIsolated(folder)) check.warn('this node is an isolated copy');
  if (await exists(peersFile(folder))) {
    const listed = await readListed().catch((error: unknown) => {
      throw new Fault(`cannot use ${peersFile(folder)}: ${messageOf(error)}`);
    });
    return check.warn(
      `${peersFile(folder)} exists: a start rebuilds the quorum with only ${listed.map((peer) => peer.id).join(', ')}`,
    );
  }
  if (self === undefined) return check.fail(REMOVED);
  mustKeepId(self, id, folder);
  check.note(`node "${id}" is a ${votes(self) ? 'voter' : 'non-voter'}`);
  if (address !== self.address)
    check.warn(
      `"cluster_addr" changes from https://${self.address} to https://${address}: the other nodes must reach it there`,
    );
}

/**
 * Checks that a `retry_join` target responds. Failures are only warnings, because a starting node keeps retrying, and the nodes
 * of a new cluster start in any order.
 */
async function checkJoinTarget(check: Check, target: JoinTarget): Promise<void> {
  const signal = AbortSignal.timeout(DISCOVERY_MS_MAX);
  const addresses = await addressesOf(target, signal).catch((error: unknown) =>
    check.warn(`retry_join: ${messageOf(error)}`),
  );
  if (addresses?.length === 0) check.warn('retry_join: auto_join finds no node');
  const ask = async (address: string): Promise<void> => {
    try {
      const { status } = await call(
        { address, tls: target.tls, path: 'sys/seal-status', timeoutMs: JOIN_CALL_MS_MAX },
        signal,
      );
      if (status === 200) check.note(`retry_join ${address} responds`);
      else check.warn(`retry_join ${address}: status ${status}`);
    } catch (error) {
      check.warn(`retry_join ${address}: ${messageOf(error)}`);
    }
  };
  await Promise.all((addresses ?? []).map(ask));
}

async function parsedFile<T>(path: string, parse: (text: string) => T): Promise<T> {
  try {
    return parse(await readFile(path, 'utf8'));
  } catch (error) {
    throw new Fault(`cannot use ${path}: ${messageOf(error)}`);
  }
}
