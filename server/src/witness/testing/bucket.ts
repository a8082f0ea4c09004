/** The part of S3 that a witness uses, in memory on loopback. It checks no signature. */
import { hash } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { Faults } from '../../outside/testing/faults.ts';

/** The `witness` block for the bucket "witness" at `endpoint`. */
export function bucketStanza(endpoint: string): string {
  return `witness "s3" {
  aws_s3_endpoint       = "${endpoint}"
  aws_s3_bucket         = "witness"
  aws_access_key_id     = "holdfast"
  aws_secret_access_key = "not-a-secret"
}`;
}

export class WitnessBucket implements Disposable {
  readonly objects = new Map<string, string>();
  readonly faults: Faults = new Faults();
  /** A condition that has no effect, as in some S3-compatible stores. */
  ignores: 'if-match' | 'if-none-match' | undefined;
  /** Compares If-Match with the quoted ETag of the object. */
  matches = (header: string, etag: string): boolean => header === etag;
  readonly #server: Server = createServer(
    this.faults.http(
      (request, response) => void this.#serve(request, response).catch(() => response.destroy()),
    ),
  );

  static async start(): Promise<WitnessBucket> {
    const bucket = new WitnessBucket();
    await once(bucket.#server.listen(0, '127.0.0.1'), 'listening');
    return bucket;
  }

  get port(): number {
    // It listens on TCP.
    return (this.#server.address() as AddressInfo).port;
  }

  get stanza(): string {
    return bucketStanza(`http://127.0.0.1:${this.port}`);
  }

  [Symbol.dispose](): void {
    this.#server.close().closeAllConnections();
  }

  async #serve(request: IncomingMessage, response: ServerResponse): Promise<unknown> {
    const body = await text(request);
    const [key = ''] = (request.url ?? '').split('?');
    const found = this.objects.get(key);
    const etagOf = (value: string) => `"${hash('md5', value)}"`;
    const condition = (name: string) => (name === this.ignores ? undefined : request.headers[name]);
    const refuse = (status: number, code: string) =>
      response.writeHead(status).end(`<Error><Code>${code}</Code><Message>${key}</Message></Error>`);
    if (request.method === 'DELETE') {
      this.objects.delete(key);
      return response.writeHead(204).end();
    }
    const expected = condition('if-match');
    if (found === undefined) {
      if (request.method !== 'PUT' || expected) return refuse(404, 'NoSuchKey');
    } else if (request.method !== 'PUT') {
      return response.writeHead(200, { etag: etagOf(found) }).end(found);
    } else if (condition('if-none-match') || (expected && !this.matches(String(expected), etagOf(found)))) {
      return refuse(412, 'PreconditionFailed');
    }
    this.objects.set(key, body);
    return response.writeHead(200, { etag: etagOf(body) }).end();
  }
}
