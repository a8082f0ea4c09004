/**
 * A primary that was restored from a snapshot on another server (the copy) first checks whether the cluster that the snapshot
 * came from (the original) still runs. Both are in the same epoch, and the secondaries stay with the original, so neither the WAL
 * nor a secondary would reveal it. Only a running primary answers on the cluster port with the primary's TLS key. The copy has
 * that key too, so it checks before it opens its own port: otherwise it could reach itself.
 */

import type { Env, Signal } from '../../../base/env.ts';
import { STARTUP_CHECK_MS_MAX } from '../../../base/limits.ts';
import { Fault } from '../../../base/refusal.ts';
import { createScope } from '../../../base/scope.ts';
import { peerPin } from '../../link/dial.ts';
import type { ReplicationNetwork } from '../../link/network.ts';
import { addressesOf, clientMaterialOf } from '../../link/primary-link.ts';
import { ALPN_DR, channelOver } from '../protocol/frames.ts';
import type { Hello } from '../protocol/handshake.ts';
import type { Link } from '../rows.ts';

/**
 * Whether the original answers at one of the addresses in `link` within STARTUP_CHECK_MS_MAX, with the TLS key whose fingerprint
 * is `link.primaryPin`.
 */
export async function originalRuns(
  env: Env,
  network: ReplicationNetwork,
  link: Link,
  hello: Hello,
  parent: Signal,
): Promise<boolean> {
  const scope = createScope(parent);
  const probeAddress = async (address: string) => {
    const options = { material: clientMaterialOf(link), alpn: ALPN_DR, timeoutMs: STARTUP_CHECK_MS_MAX };
    const connection = await network.connect(address, options, scope.signal);
    const pin = peerPin(env, connection);
    const channel = channelOver(connection, env);
    // The reply does not matter, and an earlier release sends none. The key that it presented is the answer.
    await channel.sendWithin(hello, STARTUP_CHECK_MS_MAX).catch(() => undefined);
    await channel.receiveWithin(STARTUP_CHECK_MS_MAX).catch(() => undefined);
    channel.close();
    if (pin !== link.primaryPin) throw new Fault(`${address} does not hold the key of the primary`);
  };
  try {
    await Promise.any(addressesOf(link).map(probeAddress));
    return true;
  } catch {
    return false;
  } finally {
    await scope.end();
  }
}
