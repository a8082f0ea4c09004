/** A source whose tokens and leases a test writes as Vault does. */
import { type Encodable, encode } from '../../../../server/src/libraries/protobuf.ts';
import { concat, EMPTY, toBase64Url, toHex, utf8 } from '../../base/bytes.ts';
import { namespaceSuffixOf } from '../../base/namespace.ts';
import { type TestEnv, testEnv } from '../../base/testing/env.ts';
import { rfc3339 } from '../../base/time.ts';
import type { Json } from '../../model/logical/request.ts';
import { BATCH_MESSAGE } from '../../model/tokens/imported/batch-format.ts';
import type { Site } from '../sites.ts';
import { TestSource } from './source.ts';

export const HOUR_MS = 3_600_000;
export const HOUR_NS: number = HOUR_MS * 1e6;

const SALT = 'a salt';
const HMAC_KEY = 'a key';
const BATCH = { ...BATCH_MESSAGE, unknown: [99, 'string'] } as const;
const SIGNED = { version: [1, 'int'], hmac: [2, 'bytes'], message: [3, 'bytes'] } as const;

export class TokenSource extends TestSource {
  readonly env: TestEnv = testEnv();
  readonly #prefixes = new Map<string | undefined, string>();
  #tokens = 0;

  constructor() {
    super();
    this.put('sys/token/salt', SALT);
    this.put('core/index-header-hmac-key', HMAC_KEY);
  }

  tenant(path: string, id: string): ReturnType<TestSource['namespace']> {
    const namespace = this.namespace(path, id);
    namespace.put('sys/token/salt', SALT);
    this.#prefixes.set(id, namespace.prefix);
    return namespace;
  }

  inHours(hours: number): string {
    return rfc3339(this.env.clock.now() + hours * HOUR_MS);
  }

  salted(text: string): string {
    const { crypto } = this.env;
    return text.includes('.')
      ? `h${crypto.textMac(utf8(SALT))(text)}`
      : toHex(crypto.digest('sha1', utf8(SALT + text)));
  }

  /** Stores a service token that is an hour old and has an hour left. With `lease` null it has no lease. */
  token(fields: Json = {}, lease: Json | null = {}, suffix = ''): string {
    const random = String(++this.#tokens).padStart(24, 'x');
    const entry = {
      type: 1,
      id: `hvs.${random}${suffix}`,
      accessor: `accessor${this.#tokens}${suffix}`,
      policies: ['default'],
      path: 'auth/token/create',
      creation_time: (this.env.clock.now() - HOUR_MS) / 1000,
      ttl: 2 * HOUR_NS,
      ...fields,
    };
    const [name, prefix = ''] = [this.salted(entry.id), this.#prefixes.get(namespaceSuffixOf(suffix))];
    this.put(`${prefix}sys/token/id/${name}`, entry);
    this.put(`${prefix}sys/token/accessor/${this.salted(entry.accessor)}`, {});
    const auth = { lease: entry.ttl, renewable: true };
    if (lease !== null)
      this.put(`${prefix}sys/expire/id/${entry.path}/${name}${suffix}`, { ...this.#times(), auth, ...lease });
    return entry.id;
  }

  lease(id: string, client_token: string, fields: Json = {}): void {
    const secret = {
      lease: 2 * HOUR_NS,
      renewable: true,
      internal_data: { secret_type: 'secret_otp_type', otp: id },
    };
    const path = id.slice(0, id.lastIndexOf('/'));
    this.put(`sys/expire/id/${id}`, {
      lease_id: id,
      path,
      client_token,
      secret,
      ...this.#times(),
      ...fields,
    });
  }

  long(token: string, key: string = HMAC_KEY): string {
    const message = encode({ token: [1, 'string'], index: [2, 'int'] } as const, { token, index: 4711 });
    const hmac = this.env.crypto.macKey(utf8(key)).mac(message);
    return `hvs.${toBase64Url(encode(SIGNED, { version: 1, hmac, message }))}`;
  }

  /** Returns a new batch token that lasts an hour. */
  batch(fields: Encodable<typeof BATCH> = {}, key: Uint8Array = this.terms.get(1) ?? EMPTY): string {
    const { clock, crypto, entropy } = this.env;
    const message = encode(BATCH, {
      type: 2,
      namespaceId: 'root',
      policies: ['default'],
      path: 'auth/token/create',
      creationSeconds: Math.floor(clock.now() / 1000),
      ttlNs: HOUR_NS,
      ...fields,
    });
    const nonce = entropy.bytes(12);
    const bytes = concat(
      Uint8Array.of(0, 0, 0, 1, 2),
      nonce,
      crypto.aeadKey(key).seal(nonce, message, EMPTY),
    );
    return `hvb.${toBase64Url(bytes)}${fields.namespaceId ? `.${fields.namespaceId}` : ''}`;
  }

  #times(): Json {
    return { issue_time: this.inHours(-1), expire_time: this.inHours(1) };
  }
}

/** The names of the tokens that are not denied. */
export async function accepted(site: Site, tokens: Readonly<Record<string, string>>): Promise<string[]> {
  const names: string[] = [];
  for (const [name, token] of Object.entries(tokens)) {
    const { status } = await site.send('read', 'auth/token/lookup-self', {}, token);
    if (status !== 403) names.push(status === 200 ? name : `${name}: ${status}`);
  }
  return names;
}
