/** The redirect target of an OpenID Connect login. The window passes its result to the page that began the login, and closes. */
import { useEffect, useState } from 'react';
import { ButtonLink } from '../../components/button.tsx';
import { Loading, Notice, PageHeader } from '../../components/page.tsx';
import { deliverCallback, type OidcCallbackParams } from '../../session/oidc.ts';

/** An open login page responds at once. */
const RESPONSE_MS_MAX = 5_000;

function returnedIn(search: string): OidcCallbackParams {
  const given = new URLSearchParams(search);
  const error = given.get('error');
  const details = given.get('error_description');
  return {
    source: 'oidc-callback',
    state: given.get('state') ?? '',
    code: given.get('code') ?? '',
    ...(error !== null && {
      error: `The provider refused the login: ${details === null ? error : `${error}: ${details}`}`,
    }),
  };
}

export default function OidcCallback() {
  const [returned] = useState(() => returnedIn(location.search));
  const [state, setState] = useState<'waiting' | 'taken' | 'alone'>('waiting');
  useEffect(() => {
    // The code is single-use, and must not stay in the browser's history.
    history.replaceState(history.state, '', location.pathname);
    const timer = setTimeout(() => setState((now) => (now === 'waiting' ? 'alone' : now)), RESPONSE_MS_MAX);
    const stop = deliverCallback(returned, () => {
      setState('taken');
      window.close();
    });
    return () => {
      clearTimeout(timer);
      stop();
    };
  }, [returned]);
  return (
    <div className="narrow">
      <PageHeader title="OIDC callback" />
      {state === 'waiting' && <Loading what="Completing the login" />}
      {state === 'taken' && (
        <Notice tone="success" live title="You can close this window.">
          <p>The login continues in the window where you started it.</p>
        </Notice>
      )}
      {state === 'alone' && (
        <Notice tone="warning" live title="The page that started this login was closed.">
          <p>Start the login again, and keep that page open.</p>
          <ButtonLink to="/login">Go to the login page</ButtonLink>
        </Notice>
      )}
    </div>
  );
}
