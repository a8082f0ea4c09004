/** Builds the description of this cluster that a secondary (in `Hello`) or a primary (in `Welcome`) sends in the handshake. */
import type { PerformanceDeps } from '../deps.ts';
import type { SetEpoch } from '../rows.ts';
import { type Greeting, PROTOCOL_VERSION } from './frames.ts';

const NAME_LENGTH_MAX = 128;

export function greetingOf(
  deps: PerformanceDeps,
  { setId, memberId }: { readonly setId: string; readonly memberId: string },
  { counter, id }: SetEpoch,
): Greeting {
  const { clusterId, clusterName = '', software, apiAddress } = deps.identity(setId);
  return {
    version: PROTOCOL_VERSION,
    setId,
    memberId,
    clusterId,
    clusterName: clusterName.slice(0, NAME_LENGTH_MAX),
    software,
    apiAddress,
    clusterAddress: deps.config.siteAddress ?? deps.config.clusterAddress,
    epoch: { counter, id },
  };
}
