/** The low-level promotion of a DR secondary, as in Vault's procedure. The guided failover is a separate page. */
import { sysReplicationDrSecondaryPromote } from '@holdfast/api/endpoints/sys-replication';
import { sysReplicationDrFailover } from '@holdfast/api/endpoints/sys-replication-failover';
import type { Plan } from '@holdfast/api/failover';
import { Link } from 'wouter';
import { call } from '../../api/call.ts';
import { useTypedRead } from '../../api/use-typed-read.ts';
import { contactOf } from '../../cluster/contact.ts';
import { useCluster, useThisCluster } from '../../cluster/use-cluster.ts';
import { useWhoServes } from '../../cluster/use-who-serves.ts';
import { awaitChange } from '../../cluster/watch.ts';
import { CheckboxField, TextField } from '../../components/field.tsx';
import { Card, Notice } from '../../components/page.tsx';
import { UiLink } from '../../components/ui-link.tsx';
import { useNow } from '../../components/use-now.ts';
import { bindCheckbox, bindField, useDraft } from '../../leaving/use-draft.ts';
import { FailoverWarnings } from '../dr/cluster-states.tsx';
import { confirmationText, failoverWarnings } from '../dr/failover-warnings.ts';
import { CheckList } from '../dr/findings.tsx';
import { WithoutWitness, WitnessWarning } from '../dr/without-witness.tsx';
import { Lines, RoleButton } from '../replication/role-button.tsx';
import { OperationTokenField, useOperationToken, whyNoToken } from './operation-token-field.tsx';
import { type PromotionTexts, promotionTexts } from './promotion-texts.ts';

export default function Promote() {
  const { dr } = useCluster();
  const here = useThisCluster().label;
  const now = useNow();
  const [token, setToken] = useOperationToken();
  const typed = useDraft('promotion', { address: '', force: false, withoutWitness: false });
  const who = useWhoServes().data;
  const plan = useTypedRead<Plan>(
    sysReplicationDrFailover,
    {},
    { token: null, everyMs: 3_000, when: dr?.auto_failover !== undefined },
  );
  const lacksWitness = plan.data?.needs.includes('without_witness') === true;
  const withoutWitness = lacksWitness && typed.value.withoutWitness;
  const { address } = typed.value;
  if (dr === undefined) return null;
  const { if_promoted: ifPromoted, serving } = dr;
  const words = promotionTexts(dr, contactOf(dr, now), here);
  // Omit the general failover warnings if the promotion's own text has a confirmation checkbox, which already names the other
  // cluster.
  const doubts =
    who === undefined || words.agree !== undefined ? [] : failoverWarnings(who, now, dr.source !== undefined);
  const needsForce = ifPromoted?.possible === 'force';
  const force = needsForce && typed.value.force;
  const forceText =
    FORCE[dr.role] ??
    `Writes that this cluster lacks can be lost. Force overrides this refusal: ${ifPromoted?.reason}`;
  const whyNot =
    ifPromoted === undefined || ifPromoted.possible === 'yes' || force ? undefined : ifPromoted.reason;
  return (
    <Card title={`Promote ${here}`}>
      <div className="stack">
        <p className="help">
          This is the low-level step of Vault's procedure. In an outage, use the{' '}
          <Link href="/dr/failover">guided failover</Link>, which shows its plan first and can be resumed.
        </p>
        <Situation words={words}>
          {serving !== undefined && serving.api_address !== '' && (
            <p>
              Check it directly: <UiLink address={serving.api_address} />
            </p>
          )}
        </Situation>
        <FailoverWarnings doubts={doubts} />
        <CheckList checks={dr.checks.filter(({ state }) => state !== 'go')} />
        <OperationTokenField value={token} onChange={setToken} />
        <TextField
          label="Primary cluster address"
          optional
          {...bindField(typed, 'address')}
          help="Address (host:port) at which secondaries reach this cluster, when it differs from its own."
        />
        {needsForce && (
          <CheckboxField
            label="Force promotion of this cluster"
            {...bindCheckbox(typed, 'force')}
            help={forceText}
          />
        )}
        {lacksWitness && <WithoutWitness {...bindCheckbox(typed, 'withoutWitness')} />}
        <div className="form-actions">
          <RoleButton
            label={force ? 'Force promotion' : 'Promote cluster'}
            kind={force || withoutWitness ? 'danger' : 'primary'}
            why={whyNoToken(token) ?? whyNot}
            title={(name) => (force ? `Force the promotion of ${name}?` : `Promote ${name}?`)}
            confirm={force ? 'Force promotion' : 'Promote cluster'}
            agree={words.agree ?? confirmationText({ possible: 'yes' }, doubts)}
            act={async () => {
              const answer = await call(
                sysReplicationDrSecondaryPromote,
                'update',
                {
                  dr_operation_token: token,
                  ...(address.trim() !== '' && { primary_cluster_addr: address.trim() }),
                  ...(force && { force }),
                  ...(withoutWitness && { without_witness: true }),
                },
                { token: null },
              );
              typed.saved();
              awaitChange(
                answer.warnings[0] ?? 'This cluster is being promoted to a primary.',
                ({ dr: now, health }) => now?.mode === 'primary' && health?.standby === false,
                answer,
              );
            }}
          >
            <Situation words={words} />
            {withoutWitness && <WitnessWarning />}
            {force && <p>{forceText}</p>}
            <p>
              {here} then serves clients with everything it holds.
              {!dr.source && ' The other secondaries need new activation tokens.'}
            </p>
          </RoleButton>
        </div>
      </div>
    </Card>
  );
}

/** The explanation of force, by this cluster's role. For other roles the server's reason is shown. */
const FORCE: Readonly<Record<string, string>> = {
  syncing:
    'Force overrides the wait for the sync in progress. This cluster then serves the data that it had before the sync, and the later writes are missing.',
  replaced:
    'Another cluster of this set was promoted. Force overrides that promotion, and the writes that only that cluster has can be lost. Use force only if that cluster is permanently lost.',
};

function Situation({
  words,
  children,
}: {
  readonly words: PromotionTexts;
  readonly children?: React.ReactNode;
}) {
  return (
    <Notice tone={words.tone} title={words.title}>
      <p>{words.text}</p>
      <Lines lines={words.losses} />
      {children}
    </Notice>
  );
}
