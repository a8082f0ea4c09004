/** The breadcrumbs from the list of engines to an engine, a secret or a folder. Pure. */
import type { Crumb } from '../../components/page.tsx';
import { folderRoute } from '../../route-paths.ts';
import { foldersAbove, leafOf } from './path.ts';

export function mountCrumbs(mount: string, route: string): readonly Crumb[] {
  return [
    { to: '/secrets', label: 'Secrets' },
    { to: route, label: mount },
  ];
}

export function kvCrumbs(mount: string, path: string): readonly Crumb[] {
  return [
    ...mountCrumbs(mount.replace(/\/$/, ''), folderRoute(mount)),
    ...foldersAbove(path).map((folder) => ({ to: folderRoute(mount, folder), label: leafOf(folder) })),
  ];
}
