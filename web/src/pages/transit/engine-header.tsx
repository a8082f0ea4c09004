import { transitRoute, transitToolRoute } from '../../route-paths.ts';
import { areasOf, transitKeysOf } from '../secrets/collections.ts';
import { MountHeader } from '../secrets/mount-header.tsx';
import { TOOLS } from './actions.ts';

export function EngineHeader({ mount }: { readonly mount: string }) {
  const tabs = [
    { to: transitRoute(mount), label: 'Keys', needs: areasOf(transitKeysOf(mount)) },
    ...TOOLS.map(({ name, label }) => ({
      to: transitToolRoute(mount, name),
      label,
      needs: [{ path: mount + name, can: 'update' as const }],
    })),
  ];
  return (
    <MountHeader mount={mount} tabs={tabs} config="config/keys">
      Applications send data here to be encrypted or signed. The keys stay on the server.
    </MountHeader>
  );
}
