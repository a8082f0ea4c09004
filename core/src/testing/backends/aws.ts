/** A cluster with an AWS engine, and an account in memory. */
import assert from 'node:assert/strict';
import { FakeAws } from '../../base/testing/aws.ts';
import type { SafetySettings } from '../../replication/dr/safety/settings.ts';
import { type Answer, Sites } from '../sites.ts';

export const POLICY = '{"Statement":{"Effect":"Allow","Action":"s3:*","Resource":"*"}}';
export const ROLE_ARN = 'arn:aws:iam::123456789012:role/deploy';

/** With the root user `engine`, the user `app`, and the role `reader` whose users live 100 s. */
export async function awsWorld(
  sites = new Sites(),
  safety: Partial<SafetySettings> = {},
  credential_type = 'iam_user',
) {
  const aws = new FakeAws(sites.env.clock);
  const root = aws.addUser('engine');
  const own = aws.addUser('app');
  sites.outside = { ...sites.accounts, aws };
  const a = await sites.add('a', safety);
  await a.write('sys/mounts/aws', { type: 'aws' });
  await a.write('aws/config/root', {
    access_key: root.accessKeyId,
    secret_key: root.secretAccessKey,
    max_retries: 0,
  });
  await a.write('aws/config/lease', { lease: 100, lease_max: 1000 });
  await a.write('aws/roles/reader', { credential_type, policy_document: POLICY });
  const ownerOf = (answer: Answer) =>
    aws.ownerOf({
      accessKeyId: answer.text('data.access_key'),
      secretAccessKey: answer.text('data.secret_key'),
    });
  return {
    ...{ sites, aws, a, root, own, ownerOf },
    works: (answer: Answer) => ownerOf(answer) !== undefined,
    keysOf: (user: string) => aws.users.get(user)?.keys.map(({ accessKeyId }) => accessKeyId),
    /** The parameters of the last call of an action, as they are sent. */
    sent: (action: string) =>
      JSON.parse(JSON.stringify(aws.calls.findLast((call) => call.action === action)?.parameters ?? null)),
    /** Jumps over most of the time, and lets the jobs run through its last seconds. */
    async pass(seconds: number) {
      const { clock } = sites.env;
      const lived = Math.min(seconds, 6);
      clock.setNow(clock.now() + (seconds - lived) * 1000);
      await clock.advance(lived * 1000);
    },
  };
}

export async function refused(sending: Promise<Answer>, reason: RegExp, status = 400): Promise<void> {
  const answer = await sending;
  assert.match(answer.text('errors'), reason);
  assert.equal(answer.status, status);
}
