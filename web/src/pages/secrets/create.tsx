/** The page that creates a KV secret. It refuses to overwrite an existing one. */
import { useState } from 'react';
import { isDenied } from '../../api/denied.ts';
import { ANY_SUFFIX } from '../../api/reach.ts';
import { useAcl } from '../../api/use-acl.ts';
import { ButtonLink } from '../../components/button.tsx';
import { CheckboxField, TextField } from '../../components/field.tsx';
import { Card, ErrorNotice, Loading, Notice, PageHeader } from '../../components/page.tsx';
import { useDraft } from '../../leaving/use-draft.ts';
import { useGo } from '../../leaving/use-go.ts';
import { folderRoute, secretRoute } from '../../route-paths.ts';
import { useRouteParams } from '../../use-route-params.ts';
import { kvCrumbs } from './crumbs.ts';
import { creatableFolder, isFolder, missingCapabilityText } from './granted-paths.ts';
import type { Mount } from './mounts.ts';
import { checkPath } from './path.ts';
import { SecretForm } from './secret-form.tsx';
import { useMount } from './use-mount.ts';
import { storedV1, writeSecret } from './write.ts';

export default function CreateSecret() {
  const { mount: mountPath, path: folder } = useRouteParams();
  const { mount, error } = useMount(mountPath);
  const go = useGo();
  const typed = useDraft('path', folder === '' ? '' : `${folder}/`);
  const path = typed.value;
  const wrong = path === `${folder}/` ? 'Add a name to the folder.' : checkPath(path);
  /** A path that the token cannot read, and whether the user agreed to replace what may be there. */
  const [unreadable, setUnreadable] = useState<{ readonly at: string; readonly isAgreed: boolean }>();
  const at = mountPath + path;
  const acl = useAcl();
  // Warn that the token may not create the secret, but not while the typed text is still a prefix of a path where it may.
  const lack =
    mount && creatableFolder(acl, mount, path) === undefined
      ? missingCapabilityText(acl, mount, isFolder(path) ? path + ANY_SUFFIX : path, 'create')
      : undefined;
  const checkFree = async (engine: Mount, refusal: string | undefined): Promise<void> => {
    const stored = await storedV1(engine, path).catch((failure: unknown) => {
      if (!isDenied(failure) || refusal !== undefined) throw failure;
      if (unreadable?.at === at && unreadable.isAgreed) return undefined;
      setUnreadable({ at, isAgreed: false });
      throw new Error(
        'Your token cannot read this path, so a secret may already exist there. Check the path, or select "Replace any existing secret".',
      );
    });
    if (stored !== undefined) throw new Error('A secret already exists at this path. Open it to edit it.');
  };
  return (
    <>
      <PageHeader title="Create secret" crumbs={kvCrumbs(mountPath, `${folder}/`)}>
        A set of keys and values, stored together at one path.
      </PageHeader>
      <ErrorNotice error={error} title="This engine cannot be shown" />
      {mount === undefined && error === undefined && <Loading what="Loading the engine" />}
      {mount !== undefined && (
        <Card title="New secret">
          <SecretForm
            initial={{}}
            submit="Create"
            why={wrong}
            cancel={<ButtonLink to={folderRoute(mount.path, folder)}>Cancel</ButtonLink>}
            act={async (document) => {
              const refusal = missingCapabilityText(acl, mount, path, 'create');
              try {
                if (mount.version === 1) await checkFree(mount, refusal);
                await writeSecret(mount, path, document, 0);
              } catch (failure) {
                throw isDenied(failure) && refusal !== undefined ? new Error(refusal) : failure;
              }
              go(secretRoute(mount.path, path));
            }}
          >
            <TextField
              label="Path"
              value={path}
              onChange={typed.set}
              error={path === '' || path === `${folder}/` ? undefined : wrong}
              help={`Under ${mount.path}. Slashes create folders.`}
            />
            {lack !== undefined && <Notice tone="warning">{lack}</Notice>}
            {unreadable?.at === at && (
              <CheckboxField
                label="Replace any existing secret"
                help="This engine keeps no versions, so replaced values are lost."
                checked={unreadable.isAgreed}
                onChange={(isAgreed) => setUnreadable({ at, isAgreed })}
              />
            )}
          </SecretForm>
        </Card>
      )}
    </>
  );
}
