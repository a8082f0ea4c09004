/** The keys of a TOTP engine. */
import { totpKeys } from '@holdfast/api/endpoints/totp';
import { Clock } from 'lucide-react';
import { creating } from '../../api/reach.ts';
import { useNames } from '../../api/use-names.ts';
import { ButtonLink } from '../../components/button.tsx';
import { totpRoute } from '../../route-paths.ts';
import { useRouteParams } from '../../use-route-params.ts';
import { CollectionCard } from '../secrets/collection-list.tsx';
import { totpKeysOf } from '../secrets/collections.ts';
import { MountHeader } from '../secrets/mount-header.tsx';

const NAMES_PER_PAGE = 500;

export default function Keys() {
  const { mount } = useRouteParams();
  const list = useNames(totpKeys, {}, { mount, pageSize: NAMES_PER_PAGE });
  const create = (
    <ButtonLink to={`${totpRoute(mount)}/create`} kind="primary" needs={creating(`${mount}keys/`)}>
      Create key
    </ButtonLink>
  );
  return (
    <>
      <MountHeader mount={mount}>
        The server generates codes for shared accounts, and validates the codes of authenticator apps.
      </MountHeader>
      <CollectionCard
        label="Keys"
        list={list}
        icon={Clock}
        of={totpKeysOf(mount)}
        create={create}
        purpose="Each account has its own key."
      />
    </>
  );
}
