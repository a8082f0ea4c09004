/**
 * Returns the function with which a DR secondary commits its primary's keyring and root key entries, whether they arrive in the
 * WAL stream or in a Merkle sync. If they need a new root key, it first fetches that over `connection`, encrypted to this
 * secondary's X25519 key pair (`packageKey`), and reloads the keyring afterwards.
 */

import type { KeyEntries } from '../../../storage/ledger/ledger.ts';
import { withRootKeyOf } from '../../skeleton/root-key/follower.ts';
import type { FollowerContext } from './follower-context.ts';
import type { PrimaryConnection } from './primary-connection.ts';

export function adoptKeysOver(context: FollowerContext, connection: PrimaryConnection): KeyEntries['adopt'] {
  const { env, barrier, link, tracker, keyring, observer } = context;

  return (writes, commit) => {
    const deps = {
      env,
      barrier,
      seal: context.deps.seal,
      recordEvent: observer.event,
      packageKey: link.current.packageKey,
      ask: connection.askRootKey,
      waitsFor: (id: string | undefined) => tracker.waitsForRootKey(id),
    };
    return withRootKeyOf(deps, writes, connection.signal, async (next) => {
      await commit(next?.rows ?? []);
      if (next !== undefined) await keyring.reload(next.rootKey);
    });
  };
}
