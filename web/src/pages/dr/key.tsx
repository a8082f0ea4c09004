/** The page behind the link for key holders. It takes a key only for the attempt that the link names. */
import { useSearchParams } from 'wouter';
import { contactOf } from '../../cluster/contact.ts';
import { keyName } from '../../cluster/labels.ts';
import { useCluster, useThisCluster } from '../../cluster/use-cluster.ts';
import { Card, ErrorNotice, Loading, Notice, PageHeader } from '../../components/page.tsx';
import { useNow } from '../../components/use-now.ts';
import { WhichCluster } from '../replication/role-button.tsx';
import { contactTitle } from '../secondary/promotion-texts.ts';
import { needsToken, PreparedToken } from './authorise.tsx';
import { KeyForm, useAttempt } from './key-form.tsx';

export default function Key() {
  const { screen } = useCluster();
  const here = useThisCluster().label;
  return (
    <div className="narrow">
      <PageHeader title={`Your key for ${here}`}>
        With enough keys, the person who sent you this link can change the role of {here}. Continue only if
        you know that person.
      </PageHeader>
      {screen === 'login' || screen === 'app' ? (
        <Notice tone="success" live title={`${here} is serving clients. No key is needed.`} />
      ) : (
        <Request />
      )}
    </div>
  );
}

function Request() {
  const [search] = useSearchParams();
  // A chat or a mail may add a full stop or a bracket to the link.
  const nonce = search.get('nonce')?.toLowerCase().slice(0, 36);
  const { attempt, error, again } = useAttempt();
  const { dr, seal } = useCluster();
  const here = useThisCluster();
  const now = useNow();
  if (needsToken(error))
    return (
      <Card title="This server accepts key shares only with a valid token">
        <PreparedToken />
      </Card>
    );
  if (attempt === undefined)
    return error === undefined ? <Loading what="Loading the request" /> : <ErrorNotice error={error} />;
  if (attempt.last?.outcome === 'completed' && attempt.last.nonce === nonce) {
    return (
      <Notice tone="success" live title="All keys were entered.">
        You can close this page.
      </Notice>
    );
  }
  if (!attempt.started || attempt.nonce !== nonce) {
    return (
      <Notice tone="warning" live title="This link is no longer valid.">
        Ask its sender whether your key is still needed, and for a new link.
      </Notice>
    );
  }
  return (
    <Card title={`Enter your ${keyName(seal)}`}>
      <WhichCluster here={here} />
      {dr?.mode === 'secondary' && <p>{contactTitle(dr, contactOf(dr, now), here.label)}</p>}
      <KeyForm key={attempt.nonce} attempt={attempt} again={again} />
    </Card>
  );
}
