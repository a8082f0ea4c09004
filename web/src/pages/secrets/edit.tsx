/**
 * The page that edits a KV secret. In KV version 2, saving creates a new version. The change is sent as a patch if the token may
 * not replace the secret, or cannot read it and the user keeps the other keys.
 */
import { messageOf } from '@holdfast/api/values';
import { useState } from 'react';
import { useSearchParams } from 'wouter';
import type { Json } from '../../api/call.ts';
import { lackingText } from '../../api/denied.ts';
import { sameJson } from '../../api/exact-json.ts';
import { useAcl } from '../../api/use-acl.ts';
import { Button, ButtonLink } from '../../components/button.tsx';
import { CheckboxField, TextField } from '../../components/field.tsx';
import { Card, Empty, ErrorNotice, Loading, Notice, Tag } from '../../components/page.tsx';
import { useGo } from '../../leaving/use-go.ts';
import { secretRoute } from '../../route-paths.ts';
import { Comparison } from './comparison.tsx';
import { patchBetween } from './document.ts';
import { kvPrefixes, missingCapabilityText } from './granted-paths.ts';
import { SecretForm } from './secret-form.tsx';
import type { SecretProps } from './secret-layout.tsx';
import { SecretLayout } from './secret-layout.tsx';
import { useSecret } from './use-secret.ts';
import { CAS_MISMATCH, storedV1, writeSecret } from './write.ts';

export default function EditSecret() {
  const [search] = useSearchParams();
  const version = Number(search.get('version') ?? 0) || 0;
  return <SecretLayout>{(secret) => <Edit {...secret} version={version} />}</SecretLayout>;
}

function Edit({ mount, path, version, may }: SecretProps & { readonly version: number }) {
  const go = useGo();
  const secret = useSecret(mount, path, version, may);
  const [keepsOthers, setKeepsOthers] = useState(true);
  /**
   * The current version as the user types it. It is asked for only if the server requires check-and-set and the token cannot read
   * the version.
   */
  const [typedBase, setTypedBase] = useState<string>();
  /** The version that the draft began with, once a newer one has made a save fail. */
  const [outdated, setOutdated] = useState<number>();
  const [isComparing, setComparing] = useState(false);
  const acl = useAcl();
  const cannotRead = secret.denied;
  if (secret.loading) return <Loading what="Loading the secret" />;
  if (secret.error !== undefined && !cannotRead)
    return <ErrorNotice error={secret.error} title="This secret cannot be read" />;

  const { current } = secret;
  const isV2 = mount.version === 2;
  const back = secretRoute(mount.path, path);
  const exists = secret.document !== undefined || secret.history !== undefined;
  const mayReplace = may('data', 'update') || (!exists && may('data', 'create'));
  const mayPatch =
    may('data', 'patch') && (cannotRead ? current.number !== 0 : current.document !== undefined);
  if (!mayReplace && !mayPatch) {
    return (
      <Empty
        title="You cannot change this secret"
        action={!cannotRead && <ButtonLink to={back}>Show the secret</ButtonLink>}
      >
        {missingCapabilityText(acl, mount, path, 'update') ??
          lackingText(kvPrefixes(mount).data + path, 'update')}
      </Empty>
    );
  }
  const isPatch = mayPatch && (!mayReplace || (cannotRead && keepsOthers));
  const save = async (document: Json, base: number | undefined): Promise<void> => {
    if (cannotRead && Object.keys(document).length === 0) throw new Error('Enter at least one key.');
    if (!isV2 && !cannotRead && !sameJson(await storedV1(mount, path), secret.document))
      throw new Error('The secret was changed meanwhile. Copy your text, then open the secret again.');
    const data = isPatch ? patchBetween(current.document ?? {}, document) : document;
    try {
      await writeSecret(
        mount,
        path,
        data,
        typedBase ? Number(typedBase) : base,
        isPatch ? 'patch' : 'update',
      );
    } catch (error) {
      if (messageOf(error).includes('check-and-set parameter required')) setTypedBase('');
      if (messageOf(error).includes(CAS_MISMATCH) && !cannotRead && base) setOutdated(base);
      setComparing(false);
      throw error;
    }
    go(back);
  };
  return (
    <>
      {cannotRead && (
        <Notice tone={isPatch ? 'info' : 'warning'} title="Your token cannot read the current values">
          {isPatch
            ? 'The keys that you enter are merged into the secret. Its other keys stay as they are.'
            : 'Saving replaces the whole secret. Keys that you do not enter are removed.'}
        </Notice>
      )}
      {secret.missing && (
        <Notice tone="info" title="There is no data to edit">
          The version is deleted or was never written. The version that you save becomes the current one.
        </Notice>
      )}
      {isV2 && version > 0 && secret.document !== undefined && (
        <Notice tone="info" title={`These are the values of version ${version}`}>
          Saving makes them the newest version.
        </Notice>
      )}
      <Card
        title={isV2 ? 'New version' : 'Edit'}
        actions={Boolean(current.number) && <Tag>Current version: {current.number}</Tag>}
      >
        <SecretForm
          initial={secret.document ?? {}}
          base={current.number}
          submit="Save"
          why={/^\d+$/.test(typedBase ?? '0') ? undefined : 'Enter the number of the current version.'}
          cancel={
            <>
              {outdated !== undefined && (
                <Button aria-expanded={isComparing} onClick={() => setComparing(!isComparing)}>
                  Compare with the new version
                </Button>
              )}
              <ButtonLink to={back}>Cancel</ButtonLink>
            </>
          }
          act={save}
        >
          {cannotRead && mayPatch && mayReplace && (
            <CheckboxField label="Keep the other keys" checked={keepsOthers} onChange={setKeepsOthers} />
          )}
          {typedBase !== undefined && (
            <TextField
              label="Current version"
              inputMode="numeric"
              autoFocus
              help="This secret requires check-and-set. Enter 0 if it does not exist yet."
              value={typedBase}
              onChange={setTypedBase}
            />
          )}
        </SecretForm>
      </Card>
      {outdated !== undefined && isComparing && (
        <div ref={scrollTo}>
          <Comparison mount={mount} path={path} from={outdated} to={0} />
        </div>
      )}
    </>
  );
}

function scrollTo(element: HTMLElement | null): void {
  element?.scrollIntoView({ block: 'center' });
}
