/**
 * Decides which tokens are exported to Vault or OpenBao (the target), and under which text, the secret string that a client
 * presents. Holdfast stores no token text, and the target needs one in each entry.
 *
 * A token that the operator has not supplied gets a stand-in: an HMAC of its storage ID under a random key that is discarded
 * after the export. So a child and a lease find their token's text without a table, and no one can compute it afterwards.
 */
import { isObject } from '@holdfast/api/values';
import { type Bytes, toBase64, utf8 } from '../../../base/bytes.ts';
import type { Clock } from '../../../base/env.ts';
import { uuid } from '../../../base/ids.ts';
import { tryParseJson } from '../../../base/json.ts';
import { type Namespace, namespaceId, relativeTo, withNamespaceSuffix } from '../../../base/namespace.ts';
import { paceOf } from '../../../base/pace.ts';
import { creatorEntityState } from '../../../model/logical/caller.ts';
import { innerToken } from '../../../model/tokens/imported/long-token.ts';
import { wrappedResponseKey } from '../../../model/tokens/keys.ts';
import { lookupTokenById } from '../../../model/tokens/lookup.ts';
import { type AfterFailover, isWrappingToken, type TokenEntry } from '../../../model/tokens/token.ts';
import { isJwt, RANDOM_LENGTH, SERVICE_PREFIX, tokenIdOf } from '../../../model/tokens/token-text.ts';
import { jwtTokenText } from '../../../model/wrapping/jwt.ts';
import { getJson } from '../../../storage/barrier/json-entry.ts';
import type { ExportedMount, ExportedNamespace, ExportItem } from '../../contract/exporter.ts';
import { Unconvertible } from '../../source/storage.ts';
import { SALT, salted } from './source-token.ts';
import { entryFieldsOf } from './token-entry-export.ts';

/** A token as the target knows it. */
export type TargetToken = { readonly home: ExportedNamespace; readonly text: string };

/** A token that is exported (`returns`). `isGiven` means that the operator supplied its text, so it keeps working. */
export type ExportedToken = TargetToken & {
  readonly kind: 'returns';
  readonly entry: AfterFailover<TokenEntry>;
  readonly isGiven: boolean;
  /**
   * The state of the entity that created a supplied token which has no entity itself. The target ignores that entity, so the
   * token gets a stand-in if it is `refused` (disabled or deleted).
   */
  readonly creator: Awaited<ReturnType<typeof creatorEntityState>>;
  /** The auth mount that issued it; undefined for a wrapping token. */
  readonly mount: ExportedMount | undefined;
  readonly parent: TargetToken | undefined;
};

/** Whether a token is exported, and if not, why. */
export type TokenStatus =
  | ExportedToken
  | { readonly kind: 'dead' }
  /** `isReported`: the report has the loss of its mount or namespace already. */
  | {
      readonly kind: 'left-out';
      readonly entry: TokenEntry;
      readonly reason: string;
      readonly isReported: boolean;
    };

const KEY_BYTES = 32;
const REMEMBERED_MAX = 4096;

/** Returns the export's single TargetTokens, whichever built-in mount `item` belongs to. */
export async function targetTokens(item: ExportItem): Promise<TargetTokens> {
  const root = await item.at(builtInMount(item, 'auth/token', item.namespaceOf('root')));
  return root.once('tokens', () => TargetTokens.open(root));
}

/** Returns the built-in mount at `path` in the namespace `home`. Throws Unconvertible if there is none. */
export function builtInMount(
  item: ExportItem,
  path: string,
  home: ExportedNamespace | undefined,
): ExportedMount {
  const mount = home && item.mountOf(path, home);
  if (mount === undefined) throw new Unconvertible(`its namespace has no mount at ${path}`);
  return mount;
}

export class TargetTokens {
  /** The storage ID for each of `item.tokenTexts`. */
  readonly givenIds: (string | undefined)[] = [];
  readonly #root: ExportItem;
  readonly #key: Bytes;
  /** A frozen clock. Otherwise a parent could expire between its own item and its child's, which would then outlive it. */
  readonly #clock: Clock;
  readonly #texts = new Map<string, string>();
  readonly #salts = new Map<Namespace['id'], Bytes>();
  readonly #remembered = new Map<string, TokenStatus>();

  private constructor(root: ExportItem) {
    const { clock, entropy } = root.env;
    const [monotonic, stepBack] = [clock.monotonic(), clock.stepBack?.()];
    this.#root = root;
    this.#key = entropy.bytes(KEY_BYTES);
    this.#clock = { now: () => root.now, monotonic: () => monotonic, stepBack: () => stepBack };
  }

  static async open(root: ExportItem): Promise<TargetTokens> {
    const tokens = new TargetTokens(root);
    const salt = await root.target.initial.get(SALT);
    if (salt !== undefined) tokens.#salts.set('root', salt);
    const pace = paceOf(root.env);
    for (const text of root.tokenTexts) {
      tokens.givenIds.push(await tokens.#registerSupplied(text));
      await pace();
    }
    return tokens;
  }

  /**
   * Returns the salt of a namespace's token store. The target keeps the salt of its root namespace, by which it finds its own
   * root token; any other is generated.
   */
  saltOf({ namespace }: ExportedNamespace): Bytes {
    return this.#salts.getOrInsertComputed(namespaceId(namespace), () => utf8(uuid(this.#root.env.entropy)));
  }

  /** The storage name of a token, an accessor or a lease ID. */
  nameOf(home: ExportedNamespace, text: string): string {
    return salted(this.#root, this.saltOf(home), home.namespace, text);
  }

  /** Returns random characters that are the same for the same arguments. */
  randomTextFor(purpose: 'token' | 'accessor' | 'cubbyhole', id: string): string {
    const mac = this.#root.env.crypto.macKey(this.#key).mac(utf8(`${purpose} ${id}`));
    return toBase64(mac).replace(/[+/=]/g, '').slice(0, RANDOM_LENGTH);
  }

  /** Returns the stand-in token for a storage ID. */
  standIn(home: ExportedNamespace, id: string): TargetToken {
    return {
      home,
      text: withNamespaceSuffix(SERVICE_PREFIX + this.randomTextFor('token', id), home.namespace),
    };
  }

  /** Returns whether the token with this storage ID is exported, and if so, under which text. */
  async statusOf(id: string): Promise<TokenStatus> {
    const status = this.#remembered.get(id) ?? (await this.#find(id));
    if (this.#remembered.size === REMEMBERED_MAX) this.#remembered.clear();
    this.#remembered.set(id, status);
    return status;
  }

  async #find(id: string): Promise<TokenStatus> {
    const root = this.#root;
    const entry = await lookupTokenById(root.tx, { env: { clock: this.#clock } }, id);
    if (entry === undefined) return { kind: 'dead' };
    const leftOut = (reason: string, isReported = false) =>
      ({ kind: 'left-out', entry, reason, isReported }) as const;
    const home = root.namespaceOf(namespaceId(entry.namespace));
    if (home === undefined) return leftOut('its namespace is not exported', true);
    const isWrapping = entry.mountPath === '' && isWrappingToken(entry);
    const mount = isWrapping ? undefined : root.mountOf(relativeTo(entry.namespace, entry.path), home);
    if (!isWrapping && mount?.exporter === undefined)
      return leftOut('its auth method is not exported', mount !== undefined);
    try {
      entryFieldsOf(entry);
    } catch (error) {
      if (!(error instanceof Unconvertible)) throw error;
      return leftOut(error.message);
    }
    // The parent of a live token is dead only after `revoke-orphan`.
    const above = entry.parent === '' ? undefined : await this.statusOf(entry.parent);
    if (above?.kind === 'left-out') return leftOut('one of its ancestors is not exported', above.isReported);
    const isAsked = this.#texts.has(id) && entry.entityId === '' && entry.parent !== '';
    const creator = isAsked ? await creatorEntityState(root.tx, entry) : 'none';
    const given = creator === 'refused' ? undefined : this.#texts.get(id);
    return {
      kind: 'returns',
      entry,
      home,
      text: given ?? this.standIn(home, id).text,
      isGiven: given !== undefined,
      creator,
      mount,
      parent: above?.kind === 'returns' ? { home: above.home, text: above.text } : undefined,
    };
  }

  /**
   * Registers a supplied token. Whoever unwraps it must get a token that works, so the one in its wrapped response counts as
   * supplied too.
   */
  async #registerSupplied(given: string): Promise<string | undefined> {
    const root = this.#root;
    const text = isJwt(given) ? await jwtTokenText(root.tx, root, given) : given;
    const id = text === undefined ? undefined : await tokenIdOf(root.tx, root, text);
    if (text === undefined || id === undefined || this.#texts.has(id)) return id;
    this.#texts.set(id, innerToken(text));
    const inner = await this.#wrappedToken(id);
    if (inner !== undefined) await this.#registerSupplied(inner);
    return id;
  }

  async #wrappedToken(id: string): Promise<string | undefined> {
    const { tx } = this.#root;
    const entry = await lookupTokenById(tx, { env: { clock: this.#clock } }, id);
    if (entry === undefined || !isWrappingToken(entry)) return undefined;
    const stored = await getJson<{ readonly response: string }>(tx, wrappedResponseKey(id));
    const response = tryParseJson(stored?.response ?? '');
    const auth = isObject(response) && response['auth'];
    return isObject(auth) && typeof auth['client_token'] === 'string' ? auth['client_token'] : undefined;
  }
}
