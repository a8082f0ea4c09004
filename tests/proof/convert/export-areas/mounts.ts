import assert from 'node:assert/strict';
import { type ExportArea, findingAt, sameReads } from '../area.ts';

const mounts: ExportArea = async (source, { name, exported }) => {
  const config = {
    default_lease_ttl: '1h',
    max_lease_ttl: '87600h',
    listing_visibility: 'unauth',
    audit_non_hmac_request_keys: ['a'],
    audit_non_hmac_response_keys: ['b'],
    passthrough_request_headers: ['X-In'],
    allowed_response_headers: ['X-Out'],
  };
  await source.must('POST', 'sys/mounts/mounts/tuned', {
    type: 'totp',
    description: 'grün',
    local: true,
    config,
  });
  await source.must('POST', 'sys/auth/mounts-tuned', {
    type: 'userpass',
    config: { ...config, token_type: 'batch' },
  });
  await source.must('POST', 'sys/auth/mounts-tuned/tune', {
    user_lockout_config: { lockout_threshold: '3', lockout_duration: '2m' },
  });
  await source.must('POST', 'sys/auth/mounts-github', { type: 'github' });
  await source.must('POST', 'sys/namespaces/mounts-team', { custom_metadata: { owner: 'shop' } });
  await source.must('POST', 'mounts-team/sys/namespaces/locked', {});
  await source.must('POST', 'mounts-team/sys/mounts/codes', { type: 'totp' });
  await source.must('POST', 'mounts-team/sys/namespaces/api-lock/lock/locked', {});
  const { accessor } = await source.read('sys/auth/mounts-tuned');
  return {
    'mounts keep their tuning': await sameReads(source, [
      'sys/mounts/mounts/tuned/tune',
      'sys/auth/mounts-tuned/tune',
    ]),
    async 'a mount keeps its accessor, and stays local'(target) {
      assert.equal((await target.read('sys/auth/mounts-tuned')).accessor, accessor);
      assert.equal((await target.read('sys/mounts/mounts/tuned')).local, true);
    },
    async 'a type that the target lacks is named'(target) {
      const isThere = 'mounts-github/' in (await target.read('sys/auth'));
      assert.equal(isThere, name !== 'openbao');
      if (!isThere)
        assert.match(findingAt(exported.report().losses, 'auth/mounts-github/'), /no built-in auth method/);
    },
    async 'namespaces go to OpenBao, and a locked one stays locked'(target) {
      if (name !== 'openbao')
        return assert.match(findingAt(exported.report().losses, 'mounts-team/'), /only OpenBao/);
      assert.deepEqual((await target.read('sys/namespaces/mounts-team')).custom_metadata, {
        owner: 'shop',
      });
      assert.equal((await target.read('mounts-team/sys/mounts/codes')).type, 'totp');
      assert.match((await target.call('GET', 'mounts-team/locked/sys/mounts')).text, /locked/);
      await target.must('POST', 'mounts-team/sys/namespaces/api-lock/unlock/locked', {});
      await target.must('GET', 'mounts-team/locked/sys/mounts');
    },
  };
};

export default mounts;
