/** The list of auth methods. */
import { sysAuth } from '@holdfast/api/endpoints/sys-auth';
import { sysInternalUiMounts } from '@holdfast/api/endpoints/sys-internal';
import { mounting, reaches } from '../../api/reach.ts';
import { useAcl } from '../../api/use-acl.ts';
import { useRead } from '../../api/use-read.ts';
import { ButtonLink } from '../../components/button.tsx';
import { ErrorNotice, Loading, Notice, PageHeader } from '../../components/page.tsx';
import { authMountRoute } from '../../route-paths.ts';
import { MountTable } from '../secrets/mount-table.tsx';
import { mayOpenMethod, parseMounts, settingsArea } from '../secrets/mounts.ts';

export default function AuthMethods() {
  const all = useRead(sysAuth);
  // If the token may not list all auth methods, show those to which it has any access.
  const reached = useRead(sysInternalUiMounts, {}, { when: all.error !== undefined });
  const acl = useAcl();
  const mounts = parseMounts(all.answer?.data ?? reached.answer?.data['auth']);
  return (
    <>
      <PageHeader
        title="Auth methods"
        actions={
          <>
            <ButtonLink to="/auth/locked" needs={{ path: 'sys/locked-users' }}>
              Locked users
            </ButtonLink>
            <ButtonLink to="/auth/enable" kind="primary" needs={mounting('auth')}>
              Enable a method
            </ButtonLink>
          </>
        }
      >
        Auth methods verify users and machines, and issue tokens with their policies.
      </PageHeader>
      <ErrorNotice error={reached.error} title="The auth methods cannot be listed" />
      {all.error !== undefined && reached.answer !== undefined && (
        <Notice>These are the auth methods that your token can see.</Notice>
      )}
      {mounts.length === 0 && reached.error === undefined && (
        <Loading what="Loading the list of auth methods" />
      )}
      {mounts.length > 0 && (
        <MountTable
          label="Auth methods"
          mounts={mounts}
          to={(mount) => (mayOpenMethod(acl, mount) ? authMountRoute(mount.path) : undefined)}
          settings={(path) =>
            reaches(acl, settingsArea(`auth/${path}`)) ? authMountRoute(path, 'settings') : undefined
          }
        />
      )}
    </>
  );
}
