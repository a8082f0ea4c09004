/** Schedules, loans and MFA devices of the LDAP and AWS secrets engines. OpenBao has neither engine. */
import assert from 'node:assert/strict';
import { until } from '../../../../tools/cluster/node.ts';
import { startOpenLdap } from '../../ldap/servers.ts';
import { startMoto } from '../../moto.ts';
import { type ExportArea, findingAt } from '../area.ts';
import { mountEngine, revoke } from '../engine.ts';

const IAM = 'arn:aws:iam::123456789012';

const ownAccounts: ExportArea = async (source, { name, t, exported }) => {
  if (name === 'openbao') return {};
  const [{ engine, letsIn }, moto] = await Promise.all([startOpenLdap(t), startMoto(t)]);
  const [ldap, aws] = [
    await mountEngine(source, 'own-ldap', 'ldap'),
    await mountEngine(source, 'own-aws', 'aws'),
  ];
  await ldap.fill({
    config: { ...engine, rotation_period: '24h' },
    'static-role/team/often': { username: 'app', rotation_period: '10s' },
    'static-role/weekly': { username: 'Ann', rotation_schedule: '0 3 * * SAT' },
    'library/pool': { service_account_names: 'lent1' },
  });
  const { accessKeyId: access_key, secretAccessKey: secret_key } = await moto.addUser('engine');
  await moto.addUser('app');
  await aws.fill({
    'config/root': {
      access_key,
      secret_key,
      region: 'us-east-1',
      iam_endpoint: moto.endpoint,
      sts_endpoint: moto.endpoint,
    },
    'roles/guarded': {
      credential_type: 'assumed_role',
      role_arns: `${IAM}:role/deploy`,
      mfa_serial_number: `${IAM}:mfa/ann`,
    },
    'static-roles/often': { username: 'app', rotation_period: '1m' },
  });
  await ldap.write(source, 'library/pool/check-out');
  await ldap.write(source, 'library/pool/check-in');
  const [returned] = (await source.read('sys/leases/lookup/own-ldap/library/pool/check-out?list=true')).keys;
  const loan = await ldap.write(source, 'library/pool/check-out');
  const weekly = await ldap.read(source, 'static-cred/weekly');
  const lossAt = (path: string) => findingAt(exported.report().losses, path);

  return {
    async 'a schedule becomes a period that begins on its next date'(target) {
      assert.match(lossAt('own-ldap/config'), /on a schedule/);
      assert.match(lossAt('own-ldap/static-role/weekly'), /rotation_schedule/);
      const found = await ldap.read(target, 'static-cred/weekly');
      assert.equal(found.rotation_period, 7 * 24 * 3600);
      assert.ok(found.ttl <= weekly.ttl && found.ttl > weekly.ttl - 3600 && (await letsIn(weekly)));
    },
    async 'a loan that Holdfast began is ended only by its borrower'(target) {
      await revoke(target, { lease_id: `own-ldap/library/pool/check-out/${returned}` });
      await ldap.refuses(
        target,
        'library/pool/check-in',
        { service_account_names: 'lent1' },
        /by the caller/,
      );
      assert.ok(await letsIn(loan));
      await target.must('POST', 'own-ldap/library/pool/check-in', {}, { token: source.rootToken });
      assert.ok(!(await letsIn(loan)));
    },
    async 'a role whose MFA device Vault would ignore is left out'(target) {
      assert.match(lossAt('own-aws/roles/guarded'), /mfa_serial_number/);
      assert.equal(await target.statusOf('own-aws/roles/guarded'), 404);
    },
    async 'the target goes on rotating'(target) {
      const [password, key] = [
        () => ldap.read(target, 'static-cred/team/often'),
        () => aws.read(target, 'static-creds/often'),
      ];
      const before = { ...(await password()), ...(await key()) };
      await until('the password is rotated', async () => (await password()).password !== before.password);
      await until('the key is rotated', async () => (await key()).access_key !== before.access_key, 130_000);
    },
  };
};
export default ownAccounts;
