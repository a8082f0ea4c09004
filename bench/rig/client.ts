/** A client that keeps its connections, so that what is measured is the request and no handshake. */
import { readFileSync } from 'node:fs';
import { Agent, request } from 'node:https';
import type { AnyJson } from '../../tools/cluster/api.ts';

export type Client = {
  /** Rejects unless the response is a success. A body that is neither text nor bytes is sent as JSON. */
  call(method: string, path: string, body?: unknown): Promise<Buffer>;
  json(method: string, path: string, body?: unknown): Promise<AnyJson>;
  /** Runs `work` for 0 to `count` - 1, some at a time. */
  many(count: number, work: (n: number) => Promise<unknown>): Promise<void>;
};

const AT_ONCE = 32;

export function clientOf(address: string, caFile: string, token: string): Client {
  const agent = new Agent({ ca: readFileSync(caFile), keepAlive: true, maxSockets: AT_ONCE });
  const call: Client['call'] = (method, path, body) =>
    new Promise((resolve, reject) => {
      const payload =
        body === undefined || typeof body === 'string' || body instanceof Uint8Array
          ? body
          : JSON.stringify(body);
      const headers = {
        'x-vault-token': token,
        ...(payload !== undefined && { 'content-length': Buffer.byteLength(payload) }),
      };
      request(new URL(path, `${address}/v1/`), { method, agent, headers }, (response) => {
        const chunks: Buffer[] = [];
        response.on('data', (chunk: Buffer) => chunks.push(chunk));
        response.once('error', reject);
        response.once('end', () => {
          const answer = Buffer.concat(chunks);
          if ((response.statusCode ?? 0) < 300) resolve(answer);
          else reject(new Error(`${method} ${path}: ${response.statusCode} ${answer.subarray(0, 300)}`));
        });
      })
        .once('error', reject)
        .end(payload);
    });
  return {
    call,
    json: async (method, path, body) => JSON.parse(String(await call(method, path, body))),
    many: async (count, work) => {
      let next = 0;
      const side = async (): Promise<void> => {
        while (next < count) await work(next++);
      };
      await Promise.all(Array.from({ length: AT_ONCE }, side));
    },
  };
}
