/**
 * Runs work that calls an external service. The work has a deadline, and is aborted when this node leaves its role. `Outside`
 * holds the clients for such services: HTTP, databases, AWS and LDAP. A tenant is a namespace other than the root, whose mounts
 * must not use the server's own credentials.
 */

import { type Aws, isReadOnlyAction } from '../../../base/aws.ts';
import type { ConnectionOwner } from '../../../base/connection-owner.ts';
import type { Databases } from '../../../base/databases.ts';
import type { Directories } from '../../../base/directories.ts';
import type { Env, Signal } from '../../../base/env.ts';
import type { Outside } from '../../../base/outside.ts';
import { Refusal } from '../../../base/refusal.ts';
import { createScope, orAborted } from '../../../base/scope.ts';
import type { EpochStart } from '../../../model/logical/context.ts';
import type { ExternalContext, RunExternal } from '../../../model/logical/external-call.ts';
import { type MountInstance, ownerOfMount } from '../../../model/logical/instance.ts';
import { type CopyGuard, copyRefusal } from '../../../replication/dr/copy-state.ts';
import type { Coverage } from '../../../replication/dr/keys/key-guard.ts';
import { UnconfirmedWrite } from '../../../replication/dr/safety/write-guard.ts';
import { storeInNamespace } from '../../../storage/barrier/namespace-view.ts';
import type { Store } from '../../../storage/barrier/store.ts';
import { envOf } from '../mounts/env.ts';
import { mayBeOfTenant, type OutsideDeps, outsideOf } from '../namespaces/outside.ts';
import { SYSTEM_MOUNT } from '../routing/system-mount.ts';
import type { ExternalCallTracker } from './outside-calls.ts';

/** The deadline unless `max_request_duration` allows more. A shorter setting ends the client's wait, and lets the work finish. */
export const EXTERNAL_CALL_MS_MAX = 30_000;
/** The work times out this long before its request does, so that the client learns the reason. */
const RESPONSE_MARGIN_MS = 1000;

const NO_LEASE_FOR_AWS = 'the write lease of this primary has lapsed: it changes nothing in AWS';

const NO_LEASE_FOR_LDAP = 'the write lease of this primary has lapsed: it changes nothing in a directory';

const timeoutMessage = (ms: number) =>
  `the request took longer than ${Math.floor(ms / 1000)} s: a server outside of this cluster is slow, or this one is busy`;

const NO_LEASE = 'the write lease of this primary has lapsed: it sends no statement to a database';

const MOVED = 'the mount has moved into a namespace, or this cluster is resynchronizing; try again';

export type ExternalRunnerDeps = OutsideDeps & {
  readonly env: Env;
  /** `default_max_request_duration`, ms. */
  readonly requestMsMax?: number | undefined;
  /** Wraps the store, so that a write of key material returns when the secondaries have it. */
  readonly reachStore: (store: Store, coverage: Coverage) => Store;
  /** Only on the main thread of the active node. */
  readonly calls?: ExternalCallTracker;
  /** Absent where this node stores nothing. */
  readonly areKeysReplicated?: ExternalContext['areKeysReplicated'];
  readonly epochs: () => readonly EpochStart[];
  /** False while the write lease has lapsed. */
  readonly mayWrite: () => boolean;
  /** Absent where this node changes nothing outside. */
  readonly copy?: CopyGuard;
};

/** Performs an external change if the write lease allows it. The work is tracked as an external call from its first change on. */
type Admit = <T>(noLease: string, change: () => Promise<T>) => Promise<T>;

/**
 * Creates the function that runs the external work of one mount. `owner`, the signal of the role or of a job, aborts the work.
 * `isReadOnly` skips the write lease check, and `asServer` overrides whether the work may use the server's credentials.
 */
export function createExternalRunner(
  deps: ExternalRunnerDeps & { readonly store: Store; readonly role: Signal },
  instance: MountInstance,
  owner: Signal,
): RunExternal {
  const { env, epochs, mayWrite, sharesCredentials } = deps;
  return async (
    work,
    {
      isReadOnly,
      sparesOriginal,
      issueTime,
      asServer,
      isCovered = false,
      requestMsMax = deps.requestMsMax ?? 0,
    } = {},
  ) => {
    if (owner.aborted) throw roleChangeRefusal();
    const ownedOutside = withConnectionOwner(deps.outside, {
      owner: ownerOfMount(instance),
      until: deps.role,
    });
    const unguardedOutside = outsideOf(
      { outside: ownedOutside, sharesCredentials },
      asServer ?? instance.namespace === undefined,
    );
    const scope = createScope(owner);
    const { signal } = scope;
    let endCall: (() => void) | undefined;
    const refuseInCopy = () => {
      if (isReadOnly || sparesOriginal || !deps.copy?.sharesMount(instance)) return;
      if (issueTime === undefined || !deps.copy.hasIssued(issueTime))
        throw copyRefusal("rotate or revoke the original's credentials");
    };
    const admit: Admit = async (noLease, change) => {
      refuseInCopy();
      if (!mayWrite()) throw new UnconfirmedWrite(503, noLease);
      if (!signal.aborted) endCall ??= deps.calls?.begin(instance);
      return change();
    };
    const outside = isReadOnly
      ? unguardedOutside
      : [guardDatabases, guardAws, guardDirectories].reduce(
          (all, guard) => guard(all, admit),
          unguardedOutside,
        );
    const coverage = { isCovered, hasActed: () => endCall !== undefined };
    const store = storeInNamespace(deps.reachStore(deps.store, coverage), instance.namespace);
    // A call for a root namespace mount may use the server's credentials. If the mount moves into a namespace meanwhile, the call
    // must not read what that tenant has configured.
    const isOfRoot = asServer === undefined && !instance.namespace && instance.uuid !== SYSTEM_MOUNT.uuid;
    const readAll: ExternalContext['readAll'] = (reading) =>
      store.read(async (tx) => {
        const result = await reading(tx);
        if (isOfRoot && (await mayBeOfTenant(tx, instance.prefix))) throw new Refusal(503, MOVED);
        return result;
      });
    const read: ExternalContext['read'] = (reading) =>
      readAll(async (tx) => reading(await instance.view(tx)));
    const writeAll: ExternalContext['writeAll'] = (writing) => store.transact(writing);
    const write: ExternalContext['write'] = (writing) =>
      store.transact(async (tx) => writing(await instance.view(tx)));
    const msMax = Math.max(EXTERNAL_CALL_MS_MAX, requestMsMax - RESPONSE_MARGIN_MS);
    let late = false;
    const deadline = env.timers.sleep(msMax, signal).then(
      () => {
        late = true;
        throw new Refusal(504, timeoutMessage(msMax));
      },
      () => new Promise<never>(() => undefined),
    );
    try {
      return await Promise.race([
        orAborted(
          work({
            instance,
            env: envOf(env, instance),
            outside,
            signal,
            queueKey: instance.prefix,
            epochs,
            refuseInCopy,
            areKeysReplicated: deps.areKeysReplicated ?? (async () => false),
            read,
            readAll,
            write,
            writeAll,
          }),
          signal,
        ),
        deadline,
      ]);
    } catch (failure) {
      if (owner.aborted && !late) throw roleChangeRefusal();
      throw failure;
    } finally {
      await scope.end();
      endCall?.();
    }
  };
}

/** Binds pooled connections to their owner. The kernel chooses the owner, so that no mount can get the connections of another. */
function withConnectionOwner(outside: Outside, owner: ConnectionOwner): Outside {
  const { aws, directories } = outside;
  return {
    ...outside,
    podFiles: () => outside.podFiles(),
    http: (request, signal) => outside.http(request, signal, owner),
    ...(aws && { aws: { ...aws, call: (call, signal) => aws.call(call, signal, owner) } }),
    ...(directories && {
      directories: {
        keyPairProblem: (certificate, key) => directories.keyPairProblem(certificate, key),
        session: (target, signal, work) => directories.session(target, signal, work, owner),
      },
    }),
  };
}

/**
 * Requires the write lease for each database statement, whichever handler or job sends it, and however long it was queued. A new
 * primary may own the database's users by now.
 */
function guardDatabases(outside: Outside, admit: Admit): Outside {
  const { databases } = outside;
  if (databases === undefined) return outside;
  const session: Databases['session'] = (lane, target, signal, work) =>
    databases.session(lane, target, signal, (query) =>
      work((...statement) => admit(NO_LEASE, () => query(...statement))),
    );
  return { ...outside, databases: { session } };
}

/** Requires the write lease for each call that changes an AWS account. */
function guardAws(outside: Outside, admit: Admit): Outside {
  const { aws } = outside;
  if (aws === undefined) return outside;
  const call: Aws['call'] = (one, signal) =>
    isReadOnlyAction(one) ? aws.call(one, signal) : admit(NO_LEASE_FOR_AWS, () => aws.call(one, signal));
  return { ...outside, aws: { ...aws, call } };
}

/** Requires the write lease for each change to an LDAP directory. Binds and searches need no lease. */
function guardDirectories(outside: Outside, admit: Admit): Outside {
  const { directories } = outside;
  if (directories === undefined) return outside;
  const session: Directories['session'] = (target, signal, work) =>
    directories.session(target, signal, (open) =>
      work({
        ...open,
        change: (one) => admit(NO_LEASE_FOR_LDAP, () => open.change(one)),
      }),
    );
  return { ...outside, directories: { ...directories, session } };
}

/** The 503 for a request that a role change interrupted. The client must retry it. */
export function roleChangeRefusal(): Refusal {
  return new Refusal(503, 'this node is changing its role; try again');
}
