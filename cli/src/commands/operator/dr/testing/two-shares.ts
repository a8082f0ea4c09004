/** A server whose DR operation token takes two key shares. The encoded token depends on the OTP that the command generates. */
import { type Asked, type FakeServer, fakeServer } from '../../../../testing/fake-server.ts';

export const TOKEN = 'hvs.abcdefghijklmnopqrstuvwx';
export const ATTEMPT = '/v1/sys/replication/dr/secondary/generate-operation-token/attempt';
export const UPDATE = '/v1/sys/replication/dr/secondary/generate-operation-token/update';

export async function twoShares(attempt: Readonly<Record<string, unknown>> = {}): Promise<FakeServer> {
  const server = await fakeServer();
  const state = { nonce: 'n', started: false, progress: 0, required: 2, complete: false, otp_length: 28 };
  const ok = (body: unknown) => ({ status: 200, body: JSON.stringify(body) });
  server.answer(`GET ${ATTEMPT}`, ok({ ...state, ...attempt }));
  server.answer(`PUT ${ATTEMPT}`, ok({ ...state, started: true }));
  server.answer(`DELETE ${ATTEMPT}`, { status: 204, body: '' });
  server.answer(`PUT ${UPDATE}`, ok({ ...state, started: true, progress: 1 }), (asked) =>
    ok({ ...state, started: true, progress: 2, complete: true, encoded_token: encoded(otpOf(asked)) }),
  );
  return server;
}

export function otpOf(asked: readonly Asked[]): string {
  const start = asked.find(({ method, path }) => method === 'PUT' && path === ATTEMPT);
  return String(JSON.parse(start?.body ?? '{}').otp);
}

export function encoded(otp: string): string {
  const key = Buffer.from(otp);
  return Buffer.from(Buffer.from(TOKEN).map((byte, at) => byte ^ (key[at] ?? 0)))
    .toString('base64')
    .replace(/=+$/, '');
}
