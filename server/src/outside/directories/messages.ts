/**
 * LDAP messages (RFC 4511), encoded and decoded with ldapts. Its `Client` is not used: docs/decisions/0077-ldap.md.
 * A directory may be set up by anyone who administers a mount, so no reply is trusted to be well-formed.
 */
import type { Entry, Search, Change as Update, Attribute as Values } from '@holdfast/core/base/directories';
import { encodeFilter } from '@holdfast/core/base/ldap-filter';
import {
  AddRequest,
  Attribute,
  BerReader,
  type BerWriter,
  Change,
  DeleteRequest,
  ModifyRequest,
  PagedResultsControl,
  PresenceFilter,
  ProtocolOperation,
  SearchEntry,
  SearchRequest,
} from 'ldapts';

export type Request = { messageId: number; write(): Buffer };

export type Result = {
  readonly kind: 'result';
  readonly operation: number;
  readonly code: number;
  readonly diagnostic: string;
  /** The cookie of a paged search. Empty after the last page. */
  readonly cookie: Buffer;
  /** The response value of an extended operation. */
  readonly value: string;
};

export type Reply = { readonly id: number } & (
  | Result
  | { readonly kind: 'entry'; readonly entry: Entry }
  | { readonly kind: 'referral' }
);

/** Each message is decoded in one step. Active Directory sends at most 5,000 values of an attribute. */
const MESSAGE_BYTES_MAX = 1024 * 1024;
const SEQUENCE = 0x30;
const OCTET_STRING = 0x04;
const BOOLEAN = 0x01;
const RESPONSE_VALUE = 0x8b;
const NOTHING = Buffer.alloc(0);

/** The library's reader returns null for a length beyond the end, and its loops then never advance. */
class StrictReader extends BerReader {
  override readLength(start?: number): number {
    const offset = super.readLength(start);
    if (offset === null || this.length < 0 || offset + this.length > this.buffer.length)
      throw new Error('a length exceeds its message');
    return offset;
  }
}

/** Builds a search request. `cookie` continues a paged search. Throws Error for a malformed filter. */
export function searchRequest(search: Search, cookie: Buffer = NOTHING): Request {
  const { base, scope, attributes, aliases, pageSize: size } = search;
  const encoded = encodeFilter(search.filter, true);
  const filter = Object.assign(new PresenceFilter(), {
    write(writer: BerWriter) {
      for (const byte of encoded) writer.writeByte(byte);
    },
  });
  return new SearchRequest({
    messageId: 0,
    baseDN: base,
    scope,
    filter,
    attributes: [...attributes],
    derefAliases: aliases,
    timeLimit: 0,
    controls: size > 0 ? [new PagedResultsControl({ value: { size, cookie } })] : [],
  });
}

export function changeRequest(change: Update): Request {
  const about = { messageId: 0, dn: change.dn };
  if (change.kind === 'delete') return new DeleteRequest(about);
  if (change.kind === 'add')
    return new AddRequest({ ...about, attributes: change.attributes.map(attributeOf) });
  const changes = change.modifications.map(
    (one) => new Change({ operation: one.operation, modification: attributeOf(one) }),
  );
  return new ModifyRequest({ ...about, changes });
}

/**
 * The length of the message at the start of `bytes`, or undefined until its header is complete. Throws Error if it is not an LDAP
 * message.
 */
export function messageLength(bytes: Buffer): number | undefined {
  const reader = new BerReader(bytes);
  if (reader.readSequence(SEQUENCE) === null) return undefined;
  if (reader.length < 0 || reader.length > MESSAGE_BYTES_MAX)
    throw new Error(`a message is longer than ${MESSAGE_BYTES_MAX} bytes`);
  return reader.offset + reader.length;
}

/** Decodes one message from the server. Throws Error if it is malformed. */
export function readReply(message: Buffer): Reply {
  const reader = new StrictReader(message);
  reader.readSequence();
  const id = present(reader.readInt());
  const operation = present(reader.readSequence());
  const end = reader.offset + reader.length;
  if (operation === ProtocolOperation.LDAP_RES_SEARCH_REF) return { id, kind: 'referral' };
  if (operation === ProtocolOperation.LDAP_RES_SEARCH_ENTRY)
    return { id, kind: 'entry', entry: readEntry(reader) };
  const code = present(reader.readEnumeration());
  // An empty number would read as success.
  if (reader.length === 0) throw new Error('a result has no code');
  reader.readString();
  const diagnostic = reader.readString() ?? '';
  const value = (reader.peek() === RESPONSE_VALUE && reader.readString(RESPONSE_VALUE)) || '';
  reader.offset = end;
  return { id, kind: 'result', operation, code, diagnostic, value, cookie: readCookie(reader) };
}

function readEntry(reader: BerReader): Entry {
  const entry = new SearchEntry({ messageId: 0 });
  entry.parseMessage(reader);
  const attributes = entry.attributes.map(
    ({ type, parsedBuffers }) => [type.toLowerCase(), parsedBuffers] as const,
  );
  return { dn: entry.name, attributes: new Map(attributes) };
}

function readCookie(reader: BerReader): Buffer {
  if (reader.readSequence() !== ProtocolOperation.LDAP_CONTROLS) return NOTHING;
  while (reader.readSequence(SEQUENCE) !== null) {
    const end = reader.offset + reader.length;
    if (reader.readString() === PagedResultsControl.type) {
      if (reader.peek() === BOOLEAN) reader.readBoolean();
      const control = new PagedResultsControl();
      control.parse(new StrictReader(present(reader.readString(OCTET_STRING, true))));
      return control.value?.cookie ?? NOTHING;
    }
    reader.offset = end;
  }
  return NOTHING;
}

function attributeOf({ name, values }: Values): Attribute {
  return new Attribute({ type: name, values: values.map((value) => Buffer.from(value)) });
}

function present<T>(value: T | null): T {
  if (value === null) throw new Error('a message is incomplete');
  return value;
}
