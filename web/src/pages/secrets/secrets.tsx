/** The secrets engines: where secrets are kept. */
import { tokenLookupSelf } from '@holdfast/api/endpoints/auth-token';
import { sysInternalUiMounts } from '@holdfast/api/endpoints/sys-internal';
import { mounting, reaches } from '../../api/reach.ts';
import { useAcl } from '../../api/use-acl.ts';
import { useRead } from '../../api/use-read.ts';
import { ButtonLink } from '../../components/button.tsx';
import { Empty, ErrorNotice, Loading, PageHeader } from '../../components/page.tsx';
import { mountRoute } from '../../route-paths.ts';
import { landingRouteOf } from './collections.ts';
import { MountTable } from './mount-table.tsx';
import { isBuiltIn, parseMounts, settingsArea } from './mounts.ts';

export default function Secrets() {
  const { answer, error, loading } = useRead(sysInternalUiMounts);
  const acl = useAcl();
  const mounts = parseMounts(answer?.data['secret']);
  // A revoked token gets an empty list too. Looking the token up detects that, and ends the session.
  useRead(tokenLookupSelf, {}, { when: answer !== undefined && mounts.length === 0 });
  return (
    <>
      <PageHeader
        title="Secrets"
        actions={
          <>
            <ButtonLink to="/secrets/search">Find a secret</ButtonLink>
            <ButtonLink to="/secrets/recover" needs={{ path: 'sys/recovery/' }}>
              Recover
            </ButtonLink>
            <ButtonLink to="/secrets/plugins" needs={{ path: 'sys/plugins/catalog', can: 'read' }}>
              Plugins
            </ButtonLink>
            <ButtonLink to="/secrets/enable" kind="primary" needs={mounting('mounts')}>
              Enable an engine
            </ButtonLink>
          </>
        }
      >
        The secrets engines that your token can access.
      </PageHeader>
      <ErrorNotice error={error} title="The engines cannot be listed" />
      {loading && <Loading what="Loading the list of engines" />}
      {answer !== undefined && mounts.every((mount) => isBuiltIn(mount.type)) && (
        <Empty title="No secrets engines are available">
          Enable one, or ask for a policy that grants access to one.
        </Empty>
      )}
      {mounts.length > 0 && (
        <MountTable
          label="Secrets engines"
          mounts={
            reaches(acl, { path: 'sys/mounts' })
              ? mounts
              : mounts.filter(({ type }) => type !== 'system' && type !== 'identity')
          }
          to={(mount) => (reaches(acl, { path: mount.path }) ? landingRouteOf(acl, mount) : undefined)}
          settings={(path) => (reaches(acl, settingsArea(path)) ? mountRoute(path) : undefined)}
        />
      )}
    </>
  );
}
