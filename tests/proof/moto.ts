/** moto, a mock of AWS, on loopback. */

import type { AwsKeys, AwsParameters, AwsService } from '@holdfast/core/base/aws';
import { createScope } from '@holdfast/core/base/scope';
import { callAws } from '@holdfast/server/outside/aws/call';
import type { AnyJson } from '../../tools/cluster/api.ts';
import type { Cleanup } from '../../tools/cluster/builder.ts';
import { Daemon } from '../../tools/cluster/daemon.ts';
import { freePort } from '../../tools/cluster/ports.ts';
import { needMoto } from '../../tools/need.ts';

export type Moto = {
  readonly endpoint: string;
  /** Calls it in us-east-1, as `keys` or else as the administrator. Rejects with AwsFailure. */
  call(service: AwsService, action: string, parameters?: AwsParameters, keys?: AwsKeys): Promise<AnyJson>;
  /** Creates an IAM user who may do everything. */
  addUser(name: string): Promise<AwsKeys>;
  /** From now on moto checks keys, signatures and permissions. */
  checkKeys(): Promise<void>;
};

export const ALLOW_ALL = JSON.stringify({
  Version: '2012-10-17',
  Statement: [{ Effect: 'Allow', Action: '*', Resource: '*' }],
});

/** moto checks the condition of a PutObject and then writes, without a lock. Two concurrent writes can both win, unlike in S3. */
const WITH_ATOMIC_PUT = `
import threading
from moto.s3.responses import S3Response
from moto.server import main
lock, put = threading.Lock(), S3Response.put_object
def locked(self):
    with lock:
        return put(self)
S3Response.put_object = locked
main()`;

/** It ends with the test. */
export async function startMoto(t: Cleanup, { atomicPut = false } = {}): Promise<Moto> {
  const port = await freePort();
  const endpoint = `http://127.0.0.1:${port}`;
  const variables = [`PYTHONPATH=${needMoto()}`, 'MOTO_EC2_LOAD_DEFAULT_AMIS=false'];
  const program = atomicPut ? ['-c', WITH_ATOMIC_PUT] : ['-m', 'moto.server'];
  const server = ['python3', ...program, '-H', '127.0.0.1', '-p', String(port)];
  await new Daemon(t, ['env', ...variables, ...server]).start(
    async () => (await fetch(`${endpoint}/moto-api/`)).ok,
  );
  let administrator: AwsKeys = { accessKeyId: 'AKIATEST', secretAccessKey: 'test' };
  const call: Moto['call'] = (service, action, parameters = {}, keys = administrator) =>
    callAws({ service, action, parameters, keys, endpoint, region: 'us-east-1' }, createScope().signal);
  const addUser: Moto['addUser'] = async (UserName) => {
    await call('iam', 'CreateUser', { UserName });
    await call('iam', 'PutUserPolicy', { UserName, PolicyName: 'all', PolicyDocument: ALLOW_ALL });
    const { AccessKey } = await call('iam', 'CreateAccessKey', { UserName });
    return { accessKeyId: AccessKey.AccessKeyId, secretAccessKey: AccessKey.SecretAccessKey };
  };
  const checkKeys = async () => {
    administrator = await addUser('administrator');
    await fetch(`${endpoint}/moto-api/reset-auth`, { method: 'POST', body: '0' });
  };
  return { endpoint, call, addUser, checkKeys };
}
