/**
 * The authorization endpoint of an OIDC provider, as browsers see it. It shows the login form where one is needed, gets a code,
 * and returns to the application. The browser goes only to a redirect URI that the server has confirmed for the client.
 */
import {
  identityOidcAuthorize,
  identityOidcCheckRedirect,
} from '@holdfast/api/endpoints/identity-oidc-provider';
import { isNavigable } from '@holdfast/api/redirect-uri';
import { type ReactNode, useEffect, useState } from 'react';
import { call } from '../../api/call.ts';
import { ServerError } from '../../api/server-error.ts';
import { useRead } from '../../api/use-read.ts';
import { Button } from '../../components/button.tsx';
import { ErrorNotice, Loading, Notice, PageHeader } from '../../components/page.tsx';
import { namespaceLabel, parseNamespace } from '../../session/namespace.ts';
import { currentToken, forgetSession, sessionStore } from '../../session/session.ts';
import { useSession } from '../../session/use-store.ts';
import { useRouteParams } from '../../use-route-params.ts';
import Login from '../start/login.tsx';
import { type AuthorizationRequest, authorizationRequest, returnUrl } from './authorization.ts';

type Result = Readonly<Record<string, string>>;

const LOGIN_REQUIRED: Result = { error: 'login_required', error_description: 'the user must log in' };
const INVALID_PROMPT: Result = {
  error: 'invalid_request',
  error_description: 'prompt cannot combine "none" with another value',
};
/** Errors that mean that the client or its redirect URI has changed since it was checked. They must not be sent to that URI. */
const UNCONFIRMED: readonly string[] = ['invalid_client_id', 'invalid_redirect_uri'];

export default function Authorize() {
  const { name } = useRouteParams();
  const [request] = useState(() => authorizationRequest(name, location.search));
  const { client_id, redirect_uri = '' } = request.fields;
  const check = useRead(
    identityOidcCheckRedirect,
    { name, client_id, redirect_uri },
    { token: null, namespace: request.namespace ?? '' },
  );
  if (check.answer !== undefined && isNavigable(redirect_uri)) return <Confirmed request={request} />;
  const error = check.answer
    ? new Error('redirect_uri is not the absolute URI of an application')
    : check.error;
  return (
    <Frame>
      {check.loading && <Loading what="Checking the request" />}
      <ErrorNotice error={error} title="The application's login request cannot be accepted" />
    </Frame>
  );
}

function Confirmed({ request }: { readonly request: AuthorizationRequest }) {
  const { session } = useSession();
  const token = session?.token;
  const [error, setError] = useState<unknown>();
  const [round, setRound] = useState(0);
  const [hasLeft, setLeft] = useState(false);
  const [hasOldSession, setOldSession] = useState(request.prompt === 'login' && token !== undefined);
  // biome-ignore lint/correctness/useExhaustiveDependencies: `round` asks for another attempt
  useEffect(() => {
    if (hasOldSession) {
      forgetSession('again');
      return setOldSession(false);
    }
    const abort = new AbortController();
    setError(undefined);
    resultOf(request, abort.signal).then(
      (result) => {
        if (result === undefined || abort.signal.aborted) return;
        setLeft(true);
        location.replace(returnUrl(request, result));
      },
      (failure: unknown) => abort.signal.aborted || setError(failure),
    );
    return () => abort.abort();
  }, [request, token, hasOldSession, round]);

  const application = applicationOf(request);
  const namespace = parseNamespace(request.namespace ?? '');
  if (token === undefined && (request.prompt === undefined || request.prompt === 'login'))
    return (
      <Login namespace={namespace}>
        <Notice title={`Log in to continue to ${application}.`} />
      </Login>
    );
  if (isOfOtherNamespace(request, error))
    return (
      <Frame>
        <ErrorNotice
          error={error}
          title={`You cannot be logged in to ${application}`}
          denied={`Only users of namespace ${namespaceLabel(namespace)} can log in through this provider. You are logged in to namespace ${namespaceLabel(session?.namespace ?? '')}.`}
        />
        <div className="form-actions">
          <Button kind="primary" onClick={() => forgetSession('again')}>
            Log in to {namespaceLabel(namespace)}
          </Button>
        </div>
      </Frame>
    );
  return (
    <Frame>
      {hasLeft && <Notice live title={`Returning to ${application}.`} />}
      {!hasLeft && error === undefined && <Loading what="Authorizing the application" />}
      <ErrorNotice error={error} title={`You cannot be logged in to ${application}`} />
      {error !== undefined && (
        <div className="form-actions">
          <Button onClick={() => setRound(round + 1)}>Try again</Button>
          <Button onClick={() => forgetSession('again')}>Log in as another user</Button>
        </div>
      )}
    </Frame>
  );
}

function Frame({ children }: { readonly children: ReactNode }) {
  return (
    <div className="narrow">
      <PageHeader title="Application login" />
      {children}
    </div>
  );
}

/** Returns the result for the application; undefined when the user has to log in first. Throws errors that only the user sees. */
async function resultOf(request: AuthorizationRequest, signal: AbortSignal): Promise<Result | undefined> {
  const { fields, namespace = '', prompt } = request;
  const isSilent = prompt === 'none';
  if (prompt === 'invalid') return INVALID_PROMPT;
  if (currentToken() === undefined) return isSilent ? LOGIN_REQUIRED : undefined;
  try {
    const { data } = await call(identityOidcAuthorize, 'update', fields, { namespace, signal });
    return { code: String(data['code']) };
  } catch (failure) {
    if (!(failure instanceof ServerError)) throw failure;
    const { oauthCode, status, message } = failure;
    if (oauthCode === 'max_age_violation' && !isSilent) forgetSession('again');
    if (oauthCode === 'max_age_violation' || currentToken() === undefined)
      return isSilent ? LOGIN_REQUIRED : undefined;
    if (!isSilent && isOfOtherNamespace(request, failure)) throw failure;
    if (oauthCode !== undefined && !UNCONFIRMED.includes(oauthCode))
      return { error: oauthCode, error_description: message };
    if (oauthCode !== undefined || !isSilent) throw failure;
    return { error: status === 403 ? 'access_denied' : status === 400 ? 'invalid_request' : 'server_error' };
  }
}

/** A provider serves only entities of its own namespace, whatever the policies grant. */
function isOfOtherNamespace({ namespace = '' }: AuthorizationRequest, failure: unknown): boolean {
  const { session } = sessionStore.get();
  const isDenied =
    failure instanceof ServerError && (failure.status === 403 || failure.oauthCode === 'access_denied');
  return isDenied && session !== undefined && session.namespace !== parseNamespace(namespace);
}

function applicationOf({ fields }: AuthorizationRequest): string {
  return URL.parse(fields['redirect_uri'] ?? '')?.host || 'the application';
}
