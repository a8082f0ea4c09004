/** The user's menu: who is logged in and for how long, the token, the theme, and logging out. */

import { CircleUser } from 'lucide-react';
import { useEffect, useState } from 'react';
import { Link } from 'wouter';
import { Button } from '../components/button.tsx';
import { CopyButton } from '../components/copy.tsx';
import { CheckboxField } from '../components/field.tsx';
import { ErrorNotice, Rows } from '../components/page.tsx';
import { durationText } from '../components/time.ts';
import { useNow } from '../components/use-now.ts';
import { logOut, renewSession, revokeSession } from '../session/login.ts';
import { forgetSession } from '../session/session.ts';
import { sharedStore, shareSession, stopSharing } from '../session/sharing.ts';
import { useSession, useStore } from '../session/use-store.ts';
import { Menu } from './menu.tsx';
import { ThemeSwitch } from './theme-switch.tsx';
import { useOffered } from './use-offered.ts';

export default function SessionMenu() {
  const { session } = useSession();
  const isShared = useStore(sharedStore);
  const mayEnroll = useOffered()({ needs: [{ path: 'identity/mfa/method/totp/generate', can: 'update' }] });
  const now = useNow();
  const [error, setError] = useState<unknown>();
  const [busy, setBusy] = useState(false);
  const left = session?.expires === undefined ? undefined : (session.expires - now) / 1000;
  const over = left !== undefined && left <= 0;
  useEffect(() => {
    if (over) forgetSession('expired');
  }, [over]);
  if (session === undefined) return null;
  const endless = session.isOpaque ? 'expiry unknown' : 'does not expire';
  const leftText = left === undefined ? endless : `${durationText(Math.max(0, Math.ceil(left)))} left`;
  const attempt = async (act: () => Promise<unknown>): Promise<void> => {
    setBusy(true);
    setError(undefined);
    try {
      await act();
    } catch (failure) {
      setError(failure);
    } finally {
      setBusy(false);
    }
  };
  return (
    <Menu
      className="user-menu"
      title="Your session"
      button={
        <>
          <CircleUser />
          <span className="wide-only">
            {session.displayName}{' '}
            <span className={left !== undefined && left < 300 ? 'soon' : 'muted'}>· {leftText}</span>
          </span>
        </>
      }
    >
      {(close) => (
        <>
          <Rows
            rows={[
              { term: 'Name', value: session.displayName },
              { term: 'Policies', value: session.isOpaque ? 'unknown' : session.policies.join(', ') },
              { term: 'Time left', value: leftText },
            ]}
          />
          <div className="form-actions">
            <CopyButton text={session.token} label="Copy my token" copied="Token copied!" secret />
            <Button
              busy={busy}
              why={session.renewable ? undefined : 'This token cannot be renewed.'}
              whyHidden
              onClick={() => void attempt(renewSession)}
            >
              Renew
            </Button>
            {mayEnroll && session.identity.startsWith('entity ') && (
              <Link href="/mfa-setup" onClick={close}>
                Set up MFA
              </Link>
            )}
          </div>
          <ThemeSwitch />
          <CheckboxField
            label="Share this login with the other tabs of this browser"
            checked={isShared}
            onChange={(share) => (share ? shareSession() : stopSharing())}
          />
          <ErrorNotice error={error} />
          <div className="form-actions">
            <Button
              onClick={() => {
                close();
                logOut();
              }}
            >
              Log out
            </Button>
            <Button kind="danger" onClick={() => void attempt(revokeSession)}>
              Revoke token and log out
            </Button>
          </div>
        </>
      )}
    </Menu>
  );
}
