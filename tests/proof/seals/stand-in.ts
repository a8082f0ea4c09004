/** The HTTP side of a mock cloud API. */
import type { IncomingHttpHeaders, RequestListener } from 'node:http';
import { text } from 'node:stream/consumers';

export type MockRequest = {
  readonly method: string;
  readonly url: URL;
  readonly headers: IncomingHttpHeaders;
  readonly body: string;
};
export type MockResponse = readonly [status: number, json: object];

export function jsonApi(
  scheme: 'http' | 'https',
  answer: (asked: MockRequest) => MockResponse,
): RequestListener {
  return async (request, response) => {
    const { method = '', headers } = request;
    const url = new URL(`${scheme}://${headers.host}${request.url}`);
    const [status, json] = answer({ method, url, headers, body: await text(request) });
    response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(json));
  };
}
