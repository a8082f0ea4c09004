/** A complete server with the cert auth method, including its caches. */
import assert from 'node:assert/strict';
import { text } from '../../base/bytes.ts';
import type { TestCertificate } from '../../base/x509/testing/authority.ts';
import type { Json } from '../../model/logical/request.ts';
import { testRequest } from '../../model/logical/testing/request.ts';
import { warmReads } from '../reads.ts';
import { stage } from '../stage.ts';

export async function certNode() {
  const { vault, env, call } = await stage();
  await call('update', 'sys/auth/cert', { type: 'cert' });
  const ask = async (path: string, { der }: TestCertificate, token?: string) => {
    const request = testRequest({ operation: 'update', path, token, clientCertificates: [der] });
    return JSON.parse(text((await vault.handle(request)).body));
  };
  /** The name of the role, or the text of the refusal. */
  const login = async (holder: TestCertificate): Promise<string> => {
    const { auth, errors } = await ask('auth/cert/login', holder);
    return auth?.metadata.cert_name ?? String(errors);
  };
  return {
    env,
    ask,
    login,
    async write(path: string, body: Json): Promise<void> {
      const { status } = await call('update', `auth/cert/${path}`, body);
      assert.ok(status < 300, `${path}: ${status}`);
    },
    remove: (path: string) => call('delete', `auth/cert/${path}`),
    readsOfLogin: (holder: TestCertificate) => warmReads(env, () => login(holder)),
  };
}
