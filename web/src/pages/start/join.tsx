/** First start of a Raft node: joins a cluster that exists, instead of initializing a new one. */
import { sysStorageRaftJoin } from '@holdfast/api/endpoints/sys-storage-raft';
import { call } from '../../api/call.ts';
import { refresh } from '../../cluster/watch.ts';
import { ButtonLink } from '../../components/button.tsx';
import { CheckboxField, TextArea, TextField } from '../../components/field.tsx';
import { Form } from '../../components/form.tsx';
import { Card, PageHeader } from '../../components/page.tsx';
import { SecretArea } from '../../components/secret-area.tsx';
import { bindCheckbox, bindField, useDraft } from '../../leaving/use-draft.ts';

export default function Join() {
  const typed = useDraft('join', { address: '', ca: '', certificate: '', key: '', nonVoter: false });
  const { address, ca, certificate, key, nonVoter } = typed.value;
  const join = async (): Promise<void> => {
    const values = {
      leader_api_addr: address.trim(),
      leader_ca_cert: ca,
      leader_client_cert: certificate,
      leader_client_key: key,
      non_voter: nonVoter,
    };
    await call(sysStorageRaftJoin, 'update', values, { token: null });
    typed.saved();
    await refresh();
  };
  return (
    <div className="narrow">
      <PageHeader title="Join a Raft cluster">
        This node becomes a member of a cluster that is initialized and unsealed. With a Shamir seal, unseal
        it afterwards with the key shares of that cluster.
      </PageHeader>
      <Card title="Cluster to join">
        <Form
          submit="Join"
          why={address.trim() === '' ? 'Enter the address first.' : undefined}
          act={join}
          failed="This node did not join"
          cancel={<ButtonLink to="/init">Initialize a new cluster instead</ButtonLink>}
        >
          <TextField
            label="Leader API address"
            placeholder="https://10.0.0.1:8200"
            {...bindField(typed, 'address')}
          />
          <TextArea
            label="Leader CA certificate"
            optional
            {...bindField(typed, 'ca')}
            help="PEM. Needed unless this host already trusts the leader's certificate."
          />
          <details className="more">
            <summary>The leader requires a client certificate</summary>
            <div className="stack">
              <TextArea label="Client certificate" {...bindField(typed, 'certificate')} />
              <SecretArea label="Client key" rows={4} {...bindField(typed, 'key')} />
            </div>
          </details>
          <CheckboxField
            label="Join as a permanent non-voter"
            {...bindCheckbox(typed, 'nonVoter')}
            help="A non-voter does not count towards the quorum, and never becomes active."
          />
        </Form>
      </Card>
    </div>
  );
}
