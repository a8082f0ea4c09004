/** Writing a secret to a path where none is. */
import { kvV1Secret } from '@holdfast/api/endpoints/kv-v1';
import { call, type Json } from '../../api/call.ts';
import { ServerError } from '../../api/server-error.ts';
import { ButtonLink } from '../../components/button.tsx';
import { TextField } from '../../components/field.tsx';
import { Card, ErrorNotice, Loading, PageHeader } from '../../components/page.tsx';
import { useGo } from '../../leaving/use-go.ts';
import { useTyped } from '../../leaving/use-typed.ts';
import { folderPlace, secretPlace } from '../../places.ts';
import { usePlace } from '../../use-place.ts';
import { kvCrumbs } from './crumbs.ts';
import type { Mount } from './mounts.ts';
import { checkPath } from './path.ts';
import { SecretForm } from './secret-form.tsx';
import { useMount } from './use-mount.ts';
import { writeSecret } from './write.ts';

export default function CreateSecret() {
  const { mount: mountPath, path: folder } = usePlace();
  const { mount, error } = useMount(mountPath);
  const go = useGo();
  const typed = useTyped('path', folder === '' ? '' : `${folder}/`);
  const path = typed.value;
  const wrong = path === `${folder}/` ? 'Add a name to the folder.' : checkPath(path);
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
            cancel={<ButtonLink to={folderPlace(mount.path, folder)}>Cancel</ButtonLink>}
            act={async (document) => {
              await create(mount, path, document);
              go(secretPlace(mount.path, path));
            }}
          >
            <TextField
              label="Path"
              value={path}
              onChange={typed.set}
              error={path === '' || path === `${folder}/` ? undefined : wrong}
              help={`Under ${mount.path}. Slashes create folders.`}
            />
          </SecretForm>
        </Card>
      )}
    </>
  );
}

/** Refuses to replace what is there already. */
async function create(mount: Mount, path: string, document: Json): Promise<void> {
  if (mount.version === 1 && (await isThere(mount, path))) {
    throw new Error('A secret already exists at this path. Open it to edit it.');
  }
  await writeSecret(mount, path, document, 0);
}

async function isThere(mount: Mount, path: string): Promise<boolean> {
  try {
    await call(kvV1Secret, 'read', { path }, { mount: mount.path });
    return true;
  } catch (error) {
    // A token that may not read it can still be allowed to write it.
    if (error instanceof ServerError && (error.status === 404 || error.status === 403)) return false;
    throw error;
  }
}
