/** The root credentials of an AWS engine, their rotation, and the TTLs of its IAM users. */
import type { Endpoint } from '@holdfast/api';
import { awsLeaseConfig, awsRootConfig, awsRotateRoot } from '@holdfast/api/endpoints/aws';
import { useState } from 'react';
import { type ApiResponse, call, type Json } from '../../api/call.ts';
import { useDenialReason } from '../../api/use-denial-reason.ts';
import { ActionButton } from '../../components/dialog.tsx';
import { Card, Notice, Warnings } from '../../components/page.tsx';
import { useRouteParams } from '../../use-route-params.ts';
import { EngineHeader } from '../accounts/engine-header.tsx';
import { SettingsCard } from '../secrets/settings-card.tsx';
import { AWS, LABELS } from './kinds.ts';

const folded = (title: string, ...names: string[]) => ({ title, folded: true, names });

const GROUPS = [
  folded(
    'Automated rotation',
    'rotation_period',
    'rotation_schedule',
    'rotation_window',
    'disable_automated_rotation',
  ),
  folded(
    'Endpoints',
    'iam_endpoint',
    'sts_endpoint',
    'sts_region',
    'sts_fallback_endpoints',
    'sts_fallback_regions',
  ),
  folded('More options', 'username_template', 'max_retries'),
];

const UNSET = {};

const HELP = {
  access_key: "Leave empty to use the server's own AWS credentials.",
  secret_key: 'It is never shown. Leave empty to keep the current value.',
};

export default function Configuration() {
  const { mount } = useRouteParams();
  const whyNot = useDenialReason(
    [awsRootConfig, awsLeaseConfig, awsRotateRoot].map(({ path }) => mount + path),
  );
  const card = (endpoint: Endpoint) => ({
    endpoint,
    options: { mount },
    why: whyNot(mount + endpoint.path, 'update'),
  });
  const [rotated, setRotated] = useState<ApiResponse>();
  const newKey = rotated?.data['access_key'];
  return (
    <>
      <EngineHeader engine={AWS} mount={mount} />
      <SettingsCard
        key={mount + newKey}
        title="Root credentials"
        {...card(awsRootConfig)}
        unset={UNSET}
        form={rootForm}
      />
      <Card title="Root key rotation">
        {rotated !== undefined && (
          <Notice tone="success" live title={`The root access key is now ${newKey}.`} />
        )}
        <Warnings lines={rotated?.warnings ?? []} />
        <p className="help">
          Replaces the root access key with one that only the engine knows. Its IAM user must have no second
          key.
        </p>
        <div>
          {' '}
          <ActionButton
            label="Rotate root key"
            why={card(awsRotateRoot).why}
            title="Rotate the root access key?"
            confirm="Rotate"
            act={async () => setRotated(await call(awsRotateRoot, 'update', {}, { mount }))}
          >
            <p>The current key is deleted in AWS as soon as a DR secondary has the new one.</p>
          </ActionButton>
        </div>
      </Card>
      <SettingsCard
        key={mount}
        title="Leases of IAM users"
        isOptional
        {...card(awsLeaseConfig)}
        unset={UNSET}
        form={(initial) => ({ initial, labels: LABELS, required: ['lease', 'lease_max'] })}
      />
    </>
  );
}

/** An unchanged key ID is not sent: a scheduled rotation may have replaced it since the page was loaded. */
function rootForm(stored: Json) {
  return {
    ...{ initial: stored, labels: LABELS, help: HELP, groups: GROUPS },
    shape: ({ access_key, ...others }: Json) =>
      access_key === stored['access_key'] && !others['secret_key'] ? others : { access_key, ...others },
  };
}
