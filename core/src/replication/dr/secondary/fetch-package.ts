/**
 * Fetches the root key from the primary: a new secondary's first step, before it discards anything. The key arrives in the
 * bootstrap package, encrypted to the secondary's X25519 key pair (`packageKey`). `link` holds that pair, and the addresses and
 * credentials for connecting to the primary.
 */
import type { Env, Signal } from '../../../base/env.ts';
import { CONNECT_MS_MAX } from '../../../base/limits.ts';
import { Fault } from '../../../base/refusal.ts';
import { openBox } from '../../../base/sealed-box.ts';
import type { Ledger } from '../../../storage/ledger/ledger.ts';
import { loadPair } from '../../link/enroll/credentials.ts';
import { expectFrame } from '../../link/frames/channel.ts';
import type { Identity } from '../../link/identity.ts';
import type { ReplicationNetwork } from '../../link/network.ts';
import type { History } from '../../sync/lineage.ts';
import { DrRefusal, dialPrimary, withAddressesOf } from '../protocol/dial.ts';
import { helloOf } from '../protocol/greeting.ts';
import type { Link } from '../rows.ts';

const ROOT_KEY_BYTES = 32;

export type BootstrapPackage = {
  /** Wipe it after use. */
  readonly rootKey: Uint8Array;
  /** The recovery keys of the primary cannot open its data. */
  readonly strict: boolean;
  /** The link with the primary's identity and addresses. */
  readonly link: Link;
  /** The position of the primary's data. */
  readonly history: History;
};

/** Connects to the primary, and returns its root key and history. Throws DrRefusal or Fault. */
export async function fetchPackage(
  env: Env,
  network: ReplicationNetwork,
  identity: Identity,
  link: Link,
  ledger: Ledger,
  signal: Signal,
): Promise<BootstrapPackage> {
  const hello = helloOf(env, identity, link.secondaryId, 'bootstrap', ledger);
  const { channel, welcome } = await dialPrimary(env, network, link, hello, signal);
  const abort = () => channel.close();
  signal.addEventListener('abort', abort, { once: true });
  try {
    const pair = loadPair(link.packageKey);
    await channel.send({ kind: 'bootstrap-request', publicKey: pair.publicKey });
    const response = await channel.receiveWithin(CONNECT_MS_MAX);
    if (response?.kind === 'refuse') throw new DrRefusal(response.code, response.text);
    const { sealed, strict = false } = expectFrame(response, 'bootstrap-package');
    const rootKey = openBox(env.crypto, pair, 'bootstrap', sealed);
    if (rootKey?.length !== ROOT_KEY_BYTES) throw new Fault('the bootstrap package could not be decrypted');
    const { clusterId: primaryClusterId, clusterName: primaryClusterName, epochs, head } = welcome;
    return {
      rootKey,
      strict,
      link: { ...withAddressesOf(link, welcome), primaryClusterId, primaryClusterName },
      history: { epochs, head },
    };
  } finally {
    signal.removeEventListener('abort', abort);
    channel.close();
  }
}
