import assert from 'node:assert/strict';
import { decodeModern } from '../../../../tools/cluster/site.ts';
import type { Area } from '../area.ts';

// The target of an export keeps its own shares.
const shares: Area = async (source, { exported }) =>
  exported
    ? {}
    : {
        async 'a quorum that never unsealed Holdfast generates a root token'(target) {
          const { nonce, otp } = await target.must('PUT', 'sys/generate-root/attempt', {});
          await target.must('PUT', 'sys/generate-root/update', { nonce, key: source.keys[0] });
          const done = await target.must('PUT', 'sys/generate-root/update', { nonce, key: source.keys[2] });
          const token = decodeModern(done.encoded_token, otp);
          const data = await target.read('auth/token/lookup-self', token);
          assert.deepEqual(data.policies, ['root']);
        },
      };

export default shares;
