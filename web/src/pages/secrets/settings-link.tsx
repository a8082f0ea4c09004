import { reaches } from '../../api/reach.ts';
import { useAcl } from '../../api/use-acl.ts';
import { ButtonLink } from '../../components/button.tsx';
import { mountRoute } from '../../route-paths.ts';
import { settingsArea } from './mounts.ts';

/** `config` is a path in the engine that the settings page shows too. */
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
