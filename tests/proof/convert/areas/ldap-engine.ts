/** The LDAP secrets engine, with OpenLDAP. OpenBao has it only as an external plugin. */
import assert from 'node:assert/strict';
import { until } from '../../../../tools/cluster/node.ts';
import { PEOPLE, ROLE, startOpenLdap } from '../../ldap/servers.ts';
import type { Area } from '../area.ts';
import { lackingEngine, mountEngine, renew, revoke } from '../engine.ts';

const ldapEngine: Area = async (source, { name, t, exported }) => {
  if (name === 'openbao')
    return exported?.origin === 'holdfast' ? lackingEngine(source, 'ldap-engine', 'ldap', exported) : {};
  const { engine, url, letsIn } = await startOpenLdap(t);
  const { write, read, fill, sameReads, refuses } = await mountEngine(source, 'ldap-engine', 'ldap');
  const other = await mountEngine(source, 'ldap-engine-racf', 'openldap');
  const otherPaths = await other.fill({
    config: {
      url,
      binddn: 'cn=nobody',
      bindpass: 'unused',
      schema: 'racf',
      credential_type: 'phrase',
      password_policy: 'racf',
      skip_static_role_import_rotation: true,
    },
  });
  const paths = await fill({
    config: { ...engine, length: 32, request_timeout: 20, connection_timeout: 10 },
    'role/plain': ROLE,
    'role/full': {
      ...ROLE,
      rollback_ldif: ROLE.deletion_ldif,
      username_template: 'u{{random 20}}',
      default_ttl: '1h',
      max_ttl: '5h',
    },
    'static-role/app': { username: 'app', dn: `cn=app,${PEOPLE}`, rotation_period: '24h' },
    'static-role/skipped': { username: 'nobody', rotation_period: '24h', skip_import_rotation: true },
    'library/pool': { service_account_names: 'lent1,lent2,Ann', ttl: '1h', max_ttl: '5h' },
  });
  await fill({ 'rotate-root': {}, 'rotate-role/app': {}, 'role/gone': ROLE });
  const [user, orphan] = [
    await source.must('GET', 'ldap-engine/creds/full'),
    await source.must('GET', 'ldap-engine/creds/gone'),
  ];
  await source.must('DELETE', 'ldap-engine/role/gone');
  await source.putPolicy('ldap-engine', 'path "ldap-engine/library/pool/*" { capabilities = ["update"] }');
  const borrower = {
    token: await source.createToken({ policies: ['ldap-engine'] }),
  };
  const returned = await source.must('POST', 'ldap-engine/library/pool/check-out', {});
  await write(source, 'library/pool/check-in');
  const loan = await source.must('POST', 'ldap-engine/library/pool/check-out', {}, borrower);
  const second = await source.must('POST', 'ldap-engine/library/pool/check-out', {});
  const app = await read(source, 'static-cred/app');
  // Holdfast shows another hash of a token.
  const except = ['ttl', ...(exported?.origin === 'holdfast' ? ['borrower_client_token'] : [])];
  const sameLoans = await sameReads(['static-cred/app', 'library/pool/status'], except);

  return {
    'settings, roles and sets read the same': await sameReads(paths),
    'the settings of an openldap mount read the same': await other.sameReads(otherPaths),
    async 'passwords and loans read the same'(target) {
      // The target of an export rotates an available account whose password Holdfast does not know.
      if (exported)
        await until(
          'Ann is checked in',
          async () => (await read(target, 'library/pool/status')).Ann.available,
        );
      await sameLoans(target);
    },
    async 'a static role keeps its password until it is rotated'(target) {
      assert.ok(await letsIn(app));
      await write(target, 'rotate-role/app');
      assert.deepEqual(
        [await letsIn(app), await letsIn(await read(target, 'static-cred/app'))],
        [false, true],
      );
    },
    async 'leases are renewed and revoked, also without their role'(target) {
      for (const held of [user, second]) assert.equal(await renew(target, held, 7200), 7200);
      for (const held of [user, orphan, second]) {
        assert.ok(await letsIn(held.data));
        await revoke(target, held);
        assert.ok(!(await letsIn(held.data)));
      }
    },
    async 'only its borrower ends a loan'(target) {
      await revoke(target, returned);
      await refuses(
        target,
        'library/pool/check-in',
        { service_account_names: 'lent1' },
        /wasn't checked out by the caller/,
      );
      assert.ok(await letsIn(loan.data));
      await target.must('POST', 'ldap-engine/library/pool/check-in', {}, borrower);
      assert.ok(!(await letsIn(loan.data)));
      for (let left = 3; left > 0; left--)
        assert.ok(await letsIn(await write(target, 'library/pool/check-out')));
    },
  };
};
export default ldapEngine;
