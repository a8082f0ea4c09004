/** The breadcrumbs from the list of engines to a secret or folder. Pure. */
import type { Crumb } from '../../components/page.tsx';
import { folderRoute } from '../../route-paths.ts';
import { foldersAbove, leafOf } from './path.ts';

export function kvCrumbs(mount: string, path: string): readonly Crumb[] {
  return [
    { to: '/secrets', label: 'Secrets' },
    { to: folderRoute(mount), label: mount.replace(/\/$/, '') },
    ...foldersAbove(path).map((folder) => ({ to: folderRoute(mount, folder), label: leafOf(folder) })),
  ];
}
