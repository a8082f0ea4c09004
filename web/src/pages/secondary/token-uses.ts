/**
 * What an operation token is used for in the cluster's current role. The uses are listed before it is generated, and linked
 * afterwards. Pure.
 */
import type { Cluster } from '../../cluster/watch.ts';

export type TokenUses = {
  /** What key holders generate it for. */
  readonly text: string;
  /** The first is what most need it for. */
  readonly uses: readonly { readonly label: string; readonly to: string }[];
};

const OF_SECONDARY: TokenUses = {
  text: 'With an operation token you can promote this secondary, update its primary, or disable it.',
  uses: [
    { label: 'Use it to promote', to: '/dr-secondary/promote' },
    { label: 'Use it to update the primary', to: '/dr-secondary/update-primary' },
  ],
};

const OF_FENCED: TokenUses = {
  text: 'With an operation token you can demote this cluster, and connect it to the new primary afterwards. The same token works for both.',
  uses: [{ label: 'Use it to demote', to: '/fenced/manage' }],
};

const OF_WARM_STANDBY: TokenUses = {
  text: 'With an operation token you can promote this warm standby, change its settings, or disable it.',
  uses: [
    { label: 'Use it to promote', to: '/dr-secondary/promote' },
    { label: 'Use it to change the settings', to: '/dr/source' },
  ],
};

export function tokenUses({ screen, dr }: Pick<Cluster, 'screen' | 'dr'>): TokenUses {
  if (dr?.source) return OF_WARM_STANDBY;
  return screen === 'fenced' ? OF_FENCED : OF_SECONDARY;
}
