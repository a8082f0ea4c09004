/**
 * A plugin that needs no Go. It answers a request with the stored entry that its path names, or misbehaves as its operation says.
 * An update stores its data at its path. Below `creds/` it returns a lease, whose revocation deletes that entry.
 * It is an auth method, or with the argument `secret` a secrets engine.
 */
import { EventEmitter, once } from 'node:events';
import { type handleBidiStreamingCall, type handleUnaryCall, Server, ServerCredentials } from '@grpc/grpc-js';
import { type Decoded, decode, type Schema } from '@holdfast/api/protobuf';
import { text } from '@holdfast/core/base/bytes';
import { createScope } from '@holdfast/core/base/scope';
import { type Encodable, encode } from '../../libraries/protobuf.ts';
import { Connection } from '../connection.ts';
import { createIdentity, mutualTls } from '../identity.ts';
import { BACKEND } from '../wire/logical.ts';
import { BROKER, HEALTH, MULTIPLEXING } from '../wire/process.ts';
import { EMPTY, type Method, REPLY_BYTES_MAX, TEXT } from '../wire/values.ts';

const ENTRY = { key: [1, 'string'], value: [2, 'bytes'] } as const;
const GET = { path: '/pb.Storage/Get', request: TEXT, reply: { entry: [1, () => ENTRY] } } as const;
const PUT = { path: '/pb.Storage/Put', request: { entry: [1, () => ENTRY] }, reply: EMPTY } as const;
const DELETE = { path: '/pb.Storage/Delete', request: TEXT, reply: EMPTY } as const;
const LEASE = { ttl: 3_600_000_000_000n };

const identity = createIdentity();
const hostCertificate = process.env['PLUGIN_CLIENT_CERT'] ?? '';
const tls = mutualTls(identity, hostCertificate);
const { signal } = createScope();
const server = new Server();
const same = (bytes: Buffer) => bytes;
const broker = new EventEmitter();
const sockets = new Map<number, string>();
const mounts = new Map<string, string | undefined>();
const connections = new Map<string, Connection>();

function serve<Q extends Schema, A extends Schema>(
  { path, request, reply }: Method<Q, A>,
  answer: (question: Decoded<Q>, mount: string) => Promise<NoInfer<Encodable<A>>>,
): void {
  const handler: handleUnaryCall<Buffer, Buffer> = (call, done) =>
    answer(decode(request, call.request), String(call.metadata.get('multiplex_id'))).then(
      (message) => done(null, encode(reply, message)),
      done,
    );
  server.register(path, handler, same, same, 'unary');
}

const announced: handleBidiStreamingCall<Buffer, Buffer> = (call) =>
  call.on('data', (bytes) => {
    const { id, address } = decode(BROKER.request, bytes);
    sockets.set(id, address);
    broker.emit('socket');
  });
server.register(BROKER.path, announced, same, same, 'bidi');
serve(HEALTH, async () => ({ status: 1 }));
serve(MULTIPLEXING, async () => ({ supported: true }));
serve(BACKEND.type, async () => ({ type: process.argv.includes('secret') ? 1 : 2 }));
serve(BACKEND.paths, async () => ({ paths: { localStorage: ['local/'] } }));
serve(BACKEND.exists, async () => ({}));
serve(BACKEND.cleanup, async () => ({}));
serve(BACKEND.setup, async ({ brokerId }, mount) => {
  while (!sockets.has(brokerId)) await once(broker, 'socket');
  mounts.set(mount, sockets.get(brokerId));
  return {};
});
serve(BACKEND.handle, async ({ request }, mount) => {
  const operation = request?.operation;
  if (operation === 'crash') process.exit(3);
  if (operation === 'hang') await once(broker, 'never');
  if (operation === 'fail') throw new Error('failed as asked');
  if (operation === 'oversize') return { response: { data: Buffer.alloc(REPLY_BYTES_MAX) } };
  const connect = (shown: typeof tls) => new Connection(mounts.get(mount) ?? '', shown, signal);
  const connection =
    operation === 'other-certificate'
      ? connect(mutualTls(createIdentity(), hostCertificate))
      : connections.getOrInsertComputed(mount, () => connect(tls));
  const call = connection.caller();
  if (request?.operation === 'update') {
    const { path: key, data: value } = request;
    await call(PUT, { entry: { key, value } }, signal);
    const internal = Buffer.from(JSON.stringify({ key }));
    return key.startsWith('creds/') ? { response: { secret: { lease: LEASE, internal } } } : {};
  }
  if (request?.operation === 'revoke' && request.secret !== undefined) {
    await call(DELETE, { text: JSON.parse(text(request.secret.internal)).key }, signal);
    return {};
  }
  return { response: { data: (await call(GET, { text: request?.path }, signal)).entry?.value } };
});

const socket = `${process.env['PLUGIN_UNIX_SOCKET_DIR']}/plugin1`;
const trust = ServerCredentials.createSsl(
  tls.peer,
  [{ private_key: tls.key, cert_chain: tls.certificate }],
  true,
);
const { certificate } = process.argv.includes('other-certificate') ? createIdentity() : identity;
server.bindAsync(`unix:${socket}`, trust, () =>
  process.stdout.write(`1|5|unix|${socket}|grpc|${certificate.raw.toString('base64')}\n`),
);
