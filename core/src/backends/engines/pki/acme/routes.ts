/**
 * The ACME routes. A request consumes a nonce and may contact another host, so it must not be repeated. It therefore runs outside
 * the transaction in which the server normally runs, and retries, a handler.
 */
import { pkiAcmeMessage, pkiAcmeStart } from '@holdfast/api/endpoints/pki-acme';
import { assert } from '../../../../base/assert.ts';
import { EMPTY } from '../../../../base/bytes.ts';
import { Refusal, RefusalWithHeaders } from '../../../../base/refusal.ts';
import { type Context, type Handler, type Route, routes } from '../../../../model/logical/context.ts';
import { type ExternalContext, withExternalCall } from '../../../../model/logical/external-call.ts';
import type { Response } from '../../../../model/logical/request.ts';
import { rawResponse } from '../encoding.ts';
import type { Call } from '../settings.ts';
import { changeAccount, changeKey, newAccount } from './accounts.ts';
import { finalizeOrder, orderedCertificate, revokeOrdered } from './certificates.ts';
import { handleAuthorization, handleChallenge, handleOrder } from './challenges.ts';
import { type Directory, type DirectoryParameters, directoryAt } from './config.ts';
import { type Exchange, type Message, verifiedMessage } from './message.ts';
import { newNonce } from './nonces.ts';
import { listOrders, newOrder } from './orders.ts';
import { problemDocument } from './problem.ts';

const RESOURCES: Readonly<Record<string, (message: Message) => Promise<Response>>> = {
  'new-account': newAccount,
  'account/{kid}': changeAccount,
  'key-change': changeKey,
  'new-order': newOrder,
  orders: listOrders,
  'order/{order_id}': handleOrder,
  'order/{order_id}/finalize': finalizeOrder,
  'order/{order_id}/cert': orderedCertificate,
  'authorization/{auth_id}': handleAuthorization,
  'challenge/{auth_id}/{challenge_type}': handleChallenge,
  'revoke-cert': revokeOrdered,
};

export const acmeRoutes: readonly Route[] = [
  ...routes(pkiAcmeStart, (path) => ({
    read: acmeHandler(async ({ directory }, { request }: Call<typeof pkiAcmeStart>) =>
      path.endsWith('directory')
        ? shownDirectory(directory)
        : { ...rawResponse('application/json', EMPTY), status: request.method === 'HEAD' ? 200 : 204 },
    ),
  })),
  ...routes(pkiAcmeMessage, (path) => {
    const resource = RESOURCES[path.split('acme/')[1] ?? ''];
    assert(resource !== undefined, `ACME has no resource at ${path}`);
    return {
      update: acmeHandler(async (exchange, { fields }: Call<typeof pkiAcmeMessage>) =>
        resource(await verifiedMessage(exchange, fields)),
      ),
    };
  }),
];

function shownDirectory({ url, config }: Directory): Response {
  return {
    bare: {
      newNonce: `${url}new-nonce`,
      newAccount: `${url}new-account`,
      newOrder: `${url}new-order`,
      revokeCert: `${url}revoke-cert`,
      keyChange: `${url}key-change`,
      meta: { externalAccountRequired: config.eab_policy !== 'not-required' },
    },
  };
}

type AcmeEndpoint = (typeof pkiAcmeStart | typeof pkiAcmeMessage)[number];

/** Builds a handler. `respond` gets the call only for its request and fields; its transaction has ended. */
function acmeHandler<E extends AcmeEndpoint>(
  respond: (exchange: Exchange, call: Context<E>) => Promise<Response>,
): Handler<E> {
  const handleRequest = async (call: Context<E>, external: ExternalContext): Promise<Response> => {
    const { env, defaultLeaseTtlMs, maxLeaseTtlMs, request, mount } = call;
    // Both endpoints have these parameters.
    const directory = await external.read((view) => directoryAt(view, call.fields as DirectoryParameters));
    const url = directory.url + request.path.slice(mount.path.length + directory.path.length);
    const { remoteAddress, charge } = request;
    const response = await respond(
      { external, times: { env, defaultLeaseTtlMs, maxLeaseTtlMs }, directory, url, remoteAddress, charge },
      call,
    );
    return { ...response, headers: { link: `<${directory.url}directory>;rel="index"`, ...response.headers } };
  };
  return withExternalCall<E, Context<E>, Response>({
    prepare: async (call) => call,
    async call(call, external) {
      const response = await handleRequest(call, external).catch(problemResponse);
      return { ...response, headers: { ...response.headers, 'replay-nonce': newNonce(external) } };
    },
    handle: async (_, response) => response,
  });
}

function problemResponse(failure: unknown): Response {
  if (!(failure instanceof Refusal)) throw failure;
  const response = rawResponse('application/problem+json', JSON.stringify(problemDocument(failure)));
  return {
    ...response,
    ...(failure instanceof RefusalWithHeaders && { headers: { ...response.headers, ...failure.headers } }),
    status: failure.status,
  };
}
