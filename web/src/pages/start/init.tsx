/** First start: generates the key shares and the root token of a new cluster. */
import { sysInit } from '@holdfast/api/endpoints/sys-seal';
import { pgpKeyFromText } from '@holdfast/api/pgp-key';
import { messageOf } from '@holdfast/api/values';
import { Link } from 'wouter';
import { call } from '../../api/call.ts';
import { keysPower } from '../../cluster/labels.ts';
import { useCluster } from '../../cluster/use-cluster.ts';
import { CheckboxField, TextField } from '../../components/field.tsx';
import { Form } from '../../components/form.tsx';
import { Card, Notice, PageHeader } from '../../components/page.tsx';
import { PgpKeyField } from '../../components/pgp-key-field.tsx';
import { bindCheckbox, bindField, useDraft } from '../../leaving/use-draft.ts';
import { initialisingStore, initialKeysStore } from '../../session/initial-keys.ts';
import { checkShares } from './shares.ts';

/** Parses a PGP public key. Its error begins with `label`, to show which of several keys is invalid. */
function readKey(label: string, text: string): string {
  try {
    return pgpKeyFromText(text);
  } catch (error) {
    throw new Error(`${label}: ${messageOf(error)}`);
  }
}

export default function Init() {
  const auto = useCluster().seal?.auto;
  const typed = useDraft('keys', {
    shares: '5',
    threshold: '3',
    strict: false,
    encrypt: false,
    pgpKeys: [] as readonly string[],
    encryptRoot: false,
    rootKey: '',
  });
  const { shares, threshold, encrypt, pgpKeys, encryptRoot, rootKey } = typed.value;
  // In strict mode the recovery keys cannot decrypt the data. The server's configuration may enforce it.
  const strict = typed.value.strict || auto?.strict === true;
  const errors = checkShares(shares, threshold);
  const wrong = errors.shares !== undefined || errors.threshold !== undefined;
  const count = errors.shares === undefined ? Number(shares) : 0;

  const initialise = async (): Promise<void> => {
    initialisingStore.set(true);
    try {
      await requestKeys();
    } finally {
      initialisingStore.set(false);
    }
  };
  const requestKeys = async (): Promise<void> => {
    const keys = Array.from({ length: count }, (_, at) => pgpKeys[at] ?? '');
    const holders = encrypt ? keys.map((key, at) => readKey(`PGP key ${at + 1}`, key)) : undefined;
    const [n, t] = [Number(shares), Number(threshold)];
    const { data } = await call(
      sysInit,
      'update',
      {
        ...(auto === undefined
          ? { secret_shares: n, secret_threshold: t, pgp_keys: holders }
          : {
              recovery_shares: n,
              recovery_threshold: t,
              recovery_pgp_keys: holders,
              recovery_strict: strict,
            }),
        ...(encryptRoot && { root_token_pgp_key: readKey('PGP key for the root token', rootKey) }),
      },
      { token: null },
    );
    const keyShares = data[auto === undefined ? 'keys_base64' : 'recovery_keys_base64'];
    initialKeysStore.set({
      keys: Array.isArray(keyShares) ? keyShares.map(String) : [],
      rootToken: String(data['root_token']),
      threshold: t,
      ...(auto && { recovery: { strict: data['recovery_strict'] === true } }),
      encrypted: encrypt,
      rootTokenEncrypted: encryptRoot,
    });
  };

  return (
    <div className="narrow">
      <PageHeader title="Initialize this cluster">
        A new cluster has no keys. Initialization generates the root key that protects all stored data, and{' '}
        {auto === undefined
          ? 'splits it into key shares. A threshold of shares unseals the cluster.'
          : `wraps it with the ${auto.type} seal, so the cluster unseals itself. Key holders get recovery keys.`}
      </PageHeader>
      <JoinOffer />
      <Card title="Keys of this cluster">
        <Form
          submit="Initialize"
          why={wrong ? 'Correct the numbers first.' : undefined}
          act={initialise}
          failed="The cluster was not initialized"
        >
          <TextField
            label={auto ? 'Recovery key shares' : 'Key shares'}
            inputMode="numeric"
            {...bindField(typed, 'shares')}
            error={errors.shares}
            help="Number of shares to generate. Give each to a different person."
          />
          <TextField
            label={auto ? 'Recovery key threshold' : 'Key threshold'}
            inputMode="numeric"
            {...bindField(typed, 'threshold')}
            error={errors.threshold}
            help={`Number of shares required ${auto ? 'for a quorum' : 'to unseal'}.`}
          />
          {auto?.strict === false && (
            <CheckboxField
              label="Strict recovery keys"
              {...bindCheckbox(typed, 'strict')}
              help="As in Vault, only the key service can then decrypt the data. This cannot be turned on later."
            />
          )}
          {auto !== undefined && (
            <Notice tone={strict ? 'warning' : 'info'} live title="What the recovery keys can do">
              <p>{keysPower(strict)}</p>
            </Notice>
          )}
          <CheckboxField
            label="Encrypt the shares with PGP"
            {...bindCheckbox(typed, 'encrypt')}
            help="Each share is encrypted for one person. Only that person can read it."
          />
          {encrypt &&
            Array.from({ length: count }, (_, at) => (
              <PgpKeyField
                // biome-ignore lint/suspicious/noArrayIndexKey: a share is its number
                key={at}
                label={`PGP key ${at + 1}`}
                value={pgpKeys[at] ?? ''}
                onChange={(value) =>
                  bindField(typed, 'pgpKeys').onChange(
                    Array.from({ length: count }, (_, other) =>
                      other === at ? value : (pgpKeys[other] ?? ''),
                    ),
                  )
                }
              />
            ))}
          <CheckboxField label="Encrypt the root token with PGP" {...bindCheckbox(typed, 'encryptRoot')} />
          {encryptRoot && <PgpKeyField label="PGP key for the root token" {...bindField(typed, 'rootKey')} />}
        </Form>
      </Card>
    </div>
  );
}

/** Offers to join a Raft cluster, since only its first node is initialized. Renders nothing with other storage. */
function JoinOffer() {
  if (useCluster().seal?.storage !== 'raft') return null;
  return (
    <Notice title="Initialize only the first node of a Raft cluster">
      <p>
        On every other node, <Link href="/init/join">join the existing cluster</Link>.
      </p>
    </Notice>
  );
}
