/**
 * Offers to raise the mount's maximum TTL when the form asks for a longer CA lifetime, which would otherwise be shortened.
 * Returns the checkbox, and a `send` that tunes the mount before it submits the form.
 */
import { sysMountTune } from '@holdfast/api/endpoints/sys-mounts';
import { useState } from 'react';
import { call } from '../../api/call.ts';
import { useDenialReason } from '../../api/use-denial-reason.ts';
import { useRead } from '../../api/use-read.ts';
import { CheckboxField } from '../../components/field.tsx';
import { Notice } from '../../components/page.tsx';
import { durationText, secondsOf } from '../../components/time.ts';
import { validateInput } from '../../forms/model.ts';
import type { EndpointFormState } from '../../forms/use-endpoint-form.ts';

export function useMaxTtl(form: EndpointFormState, mount: string, when: boolean) {
  const [isWanted, setWanted] = useState(true);
  const path = mount.replace(/\/$/, '');
  const request = `sys/mounts/${path}/tune`;
  const why = useDenialReason(when ? [request] : [])(request, 'update');
  const { answer, loading } = useRead(sysMountTune, { path }, { when });
  const wanted = Math.ceil(secondsOf(String(form.typed['ttl']).trim()) ?? 0);
  const max = Number(answer?.data['max_lease_ttl']);
  const limit = `The maximum TTL of the mount is ${durationText(max)}, and would cut the lifetime of this CA.`;
  if (!(wanted > max))
    return { send: form.send, why: loading ? 'The mount is still being read.' : undefined };
  if (why !== undefined)
    return {
      send: form.send,
      field: (
        <Notice tone="warning" title={limit}>
          {why}
        </Notice>
      ),
    };
  const send = async () => {
    if (isWanted && Object.keys(validateInput(form.fields, form.typed)).length === 0)
      await call(sysMountTune, 'update', { path, max_lease_ttl: `${wanted}s` });
    return form.send();
  };
  const field = (
    <CheckboxField
      label={`Raise the maximum TTL of the mount to ${durationText(wanted)}`}
      help={`${limit} It also limits roles that have no maximum of their own.`}
      checked={isWanted}
      onChange={setWanted}
    />
  );
  return { send, field };
}
