/** An `Outside` in which no server responds, and the responses of fake servers. */

import { utf8 } from '../bytes.ts';
import type { HttpReply, Outside } from '../outside.ts';

export const unreachableOutside: Outside = {
  podFiles: async () => ({ caPem: undefined, token: undefined }),
  http: ({ url }) => Promise.reject(new Error(`${new URL(url).host} is not responding`)),
};

/** A response with a JSON body. */
export function reply(body: unknown, status = 200, headers: HttpReply['headers'] = {}): HttpReply {
  return { status, headers, body: utf8(JSON.stringify(body)) };
}
