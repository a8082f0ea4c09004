/**
 * Checks one address of a warm standby's source (the Vault or OpenBao cluster), with the same calls that pulling a snapshot
 * makes.
 */
import type { Dr } from '../../dr/dr.ts';
import { isUnsealed } from '../../dr/source/follower.ts';
import { clockFinding } from './api-port.ts';
import { type Findings, go, stop } from './hops.ts';

export async function checkSourceAddress(dr: Dr, address: string): Promise<Findings> {
  const { source, credential } = dr.source.access();
  const reader = await dr.deps.loadSourceReader?.();
  if (reader === undefined) return {};
  const access = { source: { ...source, addresses: [address] }, credential };
  const { seen, problem } = await reader.probe(access, dr.state.signal());
  const settings = 'Correct the settings with "holdfast operator dr source configure -dr-token=-".';
  if (seen.kind === 'unreachable')
    return {
      route: stop(`The health check fails: ${seen.reason}.`, 'Start that node, or repair the route to it.'),
    };
  const route = go('The API answers.');
  if (!isUnsealed(seen))
    return {
      route,
      role: stop(`It gives no snapshots: ${seen.reason}.`, seen.kind === 'sealed' ? 'Unseal it.' : settings),
    };
  return {
    route,
    role: go(`It is ${seen.kind === 'active' ? 'the active' : 'a standby'} node of the source.`),
    clock: clockFinding(seen.clockSkewMs),
    token:
      problem === undefined
        ? go('The credential may read snapshots.')
        : stop(`A snapshot fails: ${problem}.`, settings),
  };
}
