/** The top folder of the cubbyhole. Its API is that of KV version 1, whose pages show everything below. */
import { ButtonLink } from '../../components/button.tsx';
import { PageHeader } from '../../components/page.tsx';
import { createSecretRoute } from '../../route-paths.ts';
import { Contents } from '../secrets/folder.tsx';
import { parseMount, writingArea } from '../secrets/mounts.ts';

const MOUNT = parseMount('cubbyhole/', { type: 'cubbyhole' });

export default function Cubbyhole() {
  return (
    <>
      <PageHeader
        title="Cubbyhole"
        actions={
          <ButtonLink to={createSecretRoute(MOUNT.path)} kind="primary" needs={writingArea(MOUNT)}>
            Create secret
          </ButtonLink>
        }
      >
        Private storage of your current token. No other token can access it. It is deleted when the token
        expires or is revoked, and a new login starts with an empty one.
      </PageHeader>
      <Contents mount={MOUNT} folder="" />
    </>
  );
}
