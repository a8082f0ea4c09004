import { reaches } from '../../api/reach.ts';
import { useAcl } from '../../api/use-acl.ts';
import { ButtonLink } from '../../components/button.tsx';
import { mountRoute } from '../../route-paths.ts';
import { settingsArea } from './mounts.ts';

/**
 * A link to a mount's settings page, shown if the token may read the mount's tuning or `config`, a path in the engine that the
 * page shows too.
 */
export function SettingsLink({
  mount,
  config,
}: {
  readonly mount: string;
  readonly config?: string | undefined;
}) {
  const acl = useAcl();
  const isOffered =
    reaches(acl, settingsArea(mount)) ||
    (config !== undefined && reaches(acl, { path: mount + config, can: 'read' }));
  return isOffered && <ButtonLink to={mountRoute(mount)}>Settings</ButtonLink>;
}
