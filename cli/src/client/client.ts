/** The Vault API client that commands use. It is immutable: `with` returns a copy with other settings. */
import type { IncomingMessage } from 'node:http';
import type { Readable } from 'node:stream';
import { isHeaderName } from '@holdfast/api/header-name';
import type { WebSocket } from 'ws';
import { Generated, RequestError } from '../failure.ts';
import { compactJson } from '../output/json.ts';
import { mapOf, type Tree, type TreeMap } from '../output/tree.ts';
import { type Address, requestUrl } from './address.ts';
import { curlCommand } from './curl.ts';
import { ApiError, Redirected } from './errors.ts';
import type { AddressList } from './failover/address-list.ts';
import { NAMESPACE_HEADER, namespacePath } from './namespace.ts';
import { samplePolicy } from './sample-policy.ts';
import { hasContent, parseBody, parseSecret, type Secret } from './secret.ts';
import {
  type Exchange,
  exchange,
  type HttpResponse,
  headerWarnings,
  readResponse,
  type TransportSettings,
  transfer,
  upgrade,
} from './transport.ts';

export type ClientSettings = {
  readonly address: Address;
  /** With several addresses, the list chooses one in place of `address`. */
  readonly list?: AddressList | undefined;
  readonly transport: TransportSettings;
  readonly token: string;
  /** Sent with every request: namespace, MFA, and those of -header. */
  readonly headers: readonly (readonly [string, string])[];
  /** Go duration; '' for no wrapping. */
  readonly wrapTtl: string;
  /** Generate a cURL command or a policy instead of sending the request. */
  readonly generate: 'curl' | 'policy' | undefined;
  readonly followRedirects: boolean;
  /** Name to put into generated commands. */
  readonly program: string;
  /** Shows the warnings that arrive in a header, whichever command has sent the request. */
  readonly warn?: (warnings: readonly string[]) => void;
};

export type Query = Readonly<Record<string, string | readonly string[]>>;

type Request = {
  readonly query?: Query;
  readonly body?: Tree;
  readonly headers?: readonly (readonly [string, string])[];
};

type Upload = { readonly length: number; open(): Readable };

/** Matches a 404 that does not mean that the item is missing. */
const EXPLAINED = /not in Holdfast|only available in root namespace|\* namespace not found|\* disabled path/;

export class Client {
  readonly settings: ClientSettings;

  constructor(settings: ClientSettings) {
    this.settings = settings;
  }

  /** The server address, formatted as Vault prints it. */
  get addressText(): string {
    const { url } = this.settings.list?.current ?? this.settings.address;
    return url.origin + url.pathname.replace(/\/$/, '');
  }

  /** The namespace path, with a trailing slash; '' for the root namespace. */
  get namespace(): string {
    return namespacePath(this.settings.headers.find(([name]) => name === NAMESPACE_HEADER)?.[1] ?? '');
  }

  /** Returns a client for the namespace `path`, given from the root; '' is the root namespace. */
  inNamespace(path: string): Client {
    const others = this.settings.headers.filter(([name]) => name !== NAMESPACE_HEADER);
    return this.with({ headers: path === '' ? others : [...others, [NAMESPACE_HEADER, path]] });
  }

  /**
   * Returns a copy with changed settings. A new `address` also drops the address list, because a token for another server must
   * not reach the listed ones.
   */
  with(change: Partial<ClientSettings>): Client {
    return new Client({ ...this.settings, ...(change.address && { list: undefined }), ...change });
  }

  /** A client for the preliminary requests of a command, which are sent even when the main request is only printed. */
  forPreflight(): Client {
    return this.with({ wrapTtl: '', generate: undefined });
  }

  /** Sends a request. Throws ApiError for an error status, and TransportError when there is no response. */
  request(method: string, path: string, options: Request = {}): Promise<HttpResponse> {
    return this.routed(method, path, (address) => this.requestAt(address, method, path, options));
  }

  private async requestAt(
    address: Address,
    method: string,
    path: string,
    options: Request,
  ): Promise<HttpResponse> {
    const prepared = this.prepare(address, method, path, options);
    if (this.settings.generate !== undefined) throw new Generated(this.generated(prepared, path, options));
    // An address list does the retries itself, by stricter rules.
    let reply = await exchange(this.settings.transport, prepared, this.settings.list && { retries: 0 });
    let url = prepared.url;
    if (
      [301, 302, 307].includes(reply.status) &&
      this.settings.followRedirects &&
      reply.location !== undefined
    ) {
      url = this.redirected(url, reply.location);
      reply = await exchange(this.settings.transport, { ...prepared, url });
    }
    this.settings.warn?.(reply.warnings);
    const healthOfStandby = (reply.status === 429 || reply.status === 473) && path === 'sys/health';
    if ((reply.status >= 200 && reply.status < 400) || healthOfStandby) return reply;
    throw new ApiError(method, url, reply.status, reply.body, reply.retryAfter, this.namespace);
  }

  /** Returns a plain JSON response without Vault's envelope (seal status and the like). */
  async json(method: string, path: string, options: Request = {}): Promise<TreeMap> {
    return mapOf(parseBody((await this.request(method, path, options)).body));
  }

  /** Undefined when there is nothing at the path. */
  read(path: string, query: Query = {}): Promise<Secret | undefined> {
    return this.secretOrNothing(this.request('GET', path, { query }));
  }

  list(path: string, query: Query = {}): Promise<Secret | undefined> {
    return this.secretOrNothing(this.request('GET', path, { query: { ...query, list: 'true' } }));
  }

  scan(path: string, query: Query = {}): Promise<Secret | undefined> {
    return this.secretOrNothing(this.request('GET', path, { query: { ...query, scan: 'true' } }));
  }

  /** Undefined when the response has no body. */
  async write(path: string, body: Tree, method: 'PUT' | 'POST' = 'PUT'): Promise<Secret | undefined> {
    return parseSecret((await this.request(method, path, { body })).body);
  }

  async patch(path: string, body: Tree): Promise<Secret | undefined> {
    const headers = [['Content-Type', 'application/merge-patch+json']] as const;
    return parseSecret((await this.request('PATCH', path, { body, headers })).body);
  }

  async delete(path: string, query: Query = {}): Promise<Secret | undefined> {
    return parseSecret((await this.request('DELETE', path, { query })).body);
  }

  /** Unwraps a wrapping token. It authenticates the request when the client has no other token, and is sent in the body otherwise. */
  async unwrap(token: string): Promise<Secret | undefined> {
    const own = this.settings.token;
    if (token === '' || token === own) return this.write('sys/wrapping/unwrap', null);
    if (own === '') return this.with({ token }).write('sys/wrapping/unwrap', null);
    return this.write('sys/wrapping/unwrap', { token });
  }

  /** Uploads or downloads a file. The caller must read the response. Throws as `request` does. */
  transfer(method: 'GET' | 'POST', path: string, file?: Upload, query: Query = {}): Promise<IncomingMessage> {
    return this.routed(method, path, (address) => this.transferAt(address, method, path, file, query));
  }

  private async transferAt(
    address: Address,
    method: string,
    path: string,
    file: Upload | undefined,
    query: Query,
  ): Promise<IncomingMessage> {
    const headers = file === undefined ? [] : [['Content-Length', String(file.length)] as const];
    const prepared = this.prepare(address, method, path, { headers, query });
    if (this.settings.generate !== undefined) throw new Generated(this.generated(prepared, path, {}));
    const { transport, followRedirects } = this.settings;
    let response = await transfer(transport, prepared, file?.open());
    let url = prepared.url;
    const { location } = response.headers;
    if ([301, 302, 307].includes(response.statusCode ?? 0) && followRedirects && location !== undefined) {
      response.destroy();
      url = this.redirected(url, location);
      response = await transfer(transport, { ...prepared, url }, file?.open());
    }
    this.settings.warn?.(headerWarnings(response));
    const status = response.statusCode ?? 0;
    if (status >= 200 && status < 300) return response;
    throw new ApiError(method, url, status, (await readResponse(response)).body, undefined, this.namespace);
  }

  /** Returns an open WebSocket that is paused. Throws as `request` does. */
  webSocket(path: string, query: Query): Promise<WebSocket> {
    const { transport, followRedirects, generate } = this.settings;
    return this.routed('GET', path, async (address) => {
      const prepared = this.prepare(address, 'GET', path, { query });
      if (generate !== undefined) throw new Generated(this.generated(prepared, path, {}));
      let { url } = prepared;
      let result = await upgrade(transport, prepared);
      if ('status' in result && result.status === 307 && followRedirects && result.location !== undefined) {
        // Vault redirects to ws:// and wss://.
        url = this.redirected(url, result.location.replace(/^ws(s?):/, 'http$1:'));
        result = await upgrade(transport, { ...prepared, url });
      }
      if (!('status' in result)) return result;
      throw new ApiError('GET', url, result.status, result.body, result.retryAfter, this.namespace);
    });
  }

  private routed<T>(method: string, path: string, attempt: (address: Address) => Promise<T>): Promise<T> {
    const { address, list, generate, transport } = this.settings;
    if (list === undefined || generate === 'policy') return attempt(address);
    return list.send({ method, path, retries: transport.maxRetries }, attempt);
  }

  private redirected(from: string, location: string): string {
    const to = URL.parse(location, from);
    if (to === null) throw new RequestError('redirect to an invalid address');
    if (from.startsWith('https:') && to.protocol !== 'https:') {
      throw new RequestError('redirect would cause protocol downgrade');
    }
    if (this.settings.list !== undefined) throw new Redirected(from, to.toString());
    return to.toString();
  }

  private async secretOrNothing(reply: Promise<HttpResponse>): Promise<Secret | undefined> {
    try {
      return parseSecret((await reply).body);
    } catch (error) {
      if (!(error instanceof ApiError) || error.status !== 404) throw error;
      if (EXPLAINED.test(error.message)) throw error;
      const secret = secretOfError(error);
      return hasContent(secret) ? secret : undefined;
    }
  }

  private prepare(address: Address, method: string, path: string, options: Request): Exchange {
    const query = new URLSearchParams();
    for (const [name, value] of Object.entries(options.query ?? {})) {
      for (const item of typeof value === 'string' ? [value] : value) query.append(name, item);
    }
    return {
      method,
      url: requestUrl(address, path, query),
      socketPath: address.socketPath,
      headers: sendable([...this.requestHeaders(method, path), ...(options.headers ?? [])]),
      body: options.body === undefined ? undefined : compactJson(options.body),
    };
  }

  private requestHeaders(method: string, path: string): readonly (readonly [string, string])[] {
    const { token, headers } = this.settings;
    // biome-ignore lint/suspicious/noControlCharactersInRegex: these are what must not be there
    if (/[\u0000-\u001f\u007f-\u009f]/.test(token)) {
      throw new RequestError('configured Vault token contains non-printable characters and cannot be used');
    }
    const wrapsData = path === 'sys/wrapping/wrap' && (method === 'PUT' || method === 'POST');
    const wrapTtl = this.settings.wrapTtl || (wrapsData ? '5m' : '');
    return [
      ['X-Vault-Request', 'true'],
      ...(token === '' ? [] : [['X-Vault-Token', token] as const]),
      ...(wrapTtl === '' ? [] : [['X-Vault-Wrap-TTL', wrapTtl] as const]),
      ...headers,
    ];
  }

  private generated(request: Exchange, path: string, options: Request): string {
    if (this.settings.generate === 'policy') {
      const plain = options.query?.['scan'] === 'true' ? 'SCAN' : request.method;
      const method = options.query?.['recover_snapshot_id'] ? 'RECOVER' : plain;
      return samplePolicy(method, path.replace(/^\/+|\/+$/g, ''), options.query?.['list'] === 'true');
    }
    return curlCommand(request, this.settings.transport.tls.names, this.settings.program);
  }
}

/** Throws RequestError for a header that Node.js would refuse with an exception. The value may be a secret, so it is not shown. */
function sendable(headers: Exchange['headers']): Exchange['headers'] {
  for (const [name, value] of headers) {
    if (!isHeaderName(name)) throw new RequestError(`${JSON.stringify(name)} is not a valid header name`);
    if (/[^\t -~\x80-\xff]/.test(value))
      throw new RequestError(`the value for ${name} contains a character that an HTTP header cannot carry`);
  }
  return headers;
}

/** Returns the warnings or data that an error body has besides `errors`; undefined when it is not an envelope. */
export function secretOfError(error: ApiError): Secret | undefined {
  try {
    return parseSecret(error.body);
  } catch {
    return undefined;
  }
}
