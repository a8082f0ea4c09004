/** The login page, for a token or any auth method. */
import type { Endpoint } from '@holdfast/api';
import { sysInternalUiMounts } from '@holdfast/api/endpoints/sys-internal';
import type { MfaRequirement } from '@holdfast/api/mfa';
import { type FormEvent, type ReactNode, useEffect, useRef, useState } from 'react';
import { useSearchParams } from 'wouter';
import { deniedText } from '../../api/denied.ts';
import { type ReadResult, useRead } from '../../api/use-read.ts';
import { useCluster } from '../../cluster/use-cluster.ts';
import type { Cluster } from '../../cluster/watch.ts';
import { Button } from '../../components/button.tsx';
import { CheckboxField, SecretField, SelectField, TextField, TokenField } from '../../components/field.tsx';
import { Card, ErrorNotice, Notice, PageHeader } from '../../components/page.tsx';
import { fieldLabel } from '../../forms/labels.ts';
import { useUnloadWarning } from '../../leaving/use-guard.ts';
import { authName, mountType } from '../../mount-types.ts';
import { dropDrafts, savedDraftsStore } from '../../session/drafts.ts';
import { type LastLogin, lastLogin, saveLastLogin } from '../../session/last-login.ts';
import { type LoginOutcome, loginAt, loginWithToken } from '../../session/login.ts';
import { namespaceLabel, namespaceStore } from '../../session/namespace.ts';
import { logInAtIssuer, oidcRedirectUri } from '../../session/oidc.ts';
import type { Ended } from '../../session/session.ts';
import { shareSession } from '../../session/sharing.ts';
import { useNamespace, useSession, useStore } from '../../session/use-store.ts';
import { useDeclared } from '../../use-declared.ts';
import { type Credentials, isOptional, missingCredential, sentCredentials } from './credentials.ts';
import { LoginNamespace } from './login-namespace.tsx';
import { chosenMethod, type LoginMethod, loginMethods } from './methods.ts';
import { SecondFactor } from './second-factor.tsx';

const WHY: Readonly<Record<Ended, string | undefined>> = {
  never: undefined,
  logout: 'You are logged out. This page has cleared all data that it showed.',
  expired: 'Your token has expired or was revoked. Please log in again.',
  sealed: 'This cluster was sealed or restarted. Please log in again.',
  role: 'This cluster changed its role. Please log in again.',
  again: 'The application needs a new login. Use an auth method rather than an existing token.',
};

/** The server's error is vague on purpose, so that it does not reveal which names exist. */
function deniedLoginText(namespace: string, mount: string): string {
  return `The login was denied. Check the namespace and the mount path: namespace ${namespaceLabel(namespace)} may have no auth method at ${mount}. After repeated failures a user is also temporarily locked out, even with the correct password.`;
}

type Props = {
  /** What the login is for. */
  readonly children?: ReactNode;
  /** The only namespace whose users can use the target page. */
  readonly namespace?: string;
};

const PAUSE_MS = 400;

/** The auth methods of the namespace that is being typed. The server is asked when the typing pauses. */
function useListing(): Pick<ReadResult, 'answer' | 'error'> {
  const typed = useNamespace();
  const [namespace, setNamespace] = useState(typed);
  useEffect(() => {
    const timer = setTimeout(setNamespace, PAUSE_MS, typed);
    return () => clearTimeout(timer);
  }, [typed]);
  const { answer, error } = useRead(sysInternalUiMounts, {}, { token: null, namespace });
  return namespace === typed ? { answer, error } : { answer: undefined, error: undefined };
}

export default function Login({ children, namespace }: Props) {
  const cluster = useCluster();
  const { ended } = useSession();
  const savedDrafts = useStore(savedDraftsStore);
  useUnloadWarning(savedDrafts !== undefined);
  const [search, setSearch] = useSearchParams();
  const [last, setLast] = useState(lastLogin);
  const listing = useListing();
  const methods = loginMethods(listing.answer?.data);
  const method = chosenMethod(methods, search.get('with'), last);
  return (
    <div className="narrow">
      <PageHeader title="Log in">{leadText(cluster)}</PageHeader>
      {children}
      {WHY[ended] !== undefined && (
        <Notice tone={ended === 'logout' ? 'success' : 'info'}>{WHY[ended]}</Notice>
      )}
      {savedDrafts !== undefined && (
        <Notice tone="warning" title="Your unsaved text is still here.">
          <p>
            It is kept only in this page's memory. Log in as <strong>{savedDrafts.displayName}</strong> to
            continue. Logging in as another user discards it.
          </p>
          <Button onClick={dropDrafts}>Discard it</Button>
        </Notice>
      )}
      <Card title="Your login">
        <LoginForm
          method={method}
          last={last}
          hasListed={methods.some(({ mount }) => mount !== undefined)}
          onTyping={setLast}
        >
          <LoginNamespace listing={listing} fixed={namespace} />
          <SelectField
            label="Method"
            value={method.key}
            onChange={(key) =>
              setSearch(
                (before) => {
                  before.set('with', key);
                  return before;
                },
                { replace: true },
              )
            }
            options={methods.map((entry) => ({ value: entry.key, label: entry.label }))}
          />
        </LoginForm>
      </Card>
    </div>
  );
}

function leadText({ dr, performance }: Cluster): string {
  if (performance?.mode === 'secondary')
    return "This cluster is a performance secondary. Use an auth method of the primary: the primary's service tokens are not valid here.";
  return dr?.mode === 'primary'
    ? 'This cluster is the primary of its replication set. Tokens and users are shared across the set.'
    : 'Use a token or an auth method of this cluster.';
}

function LoginForm({
  method,
  last,
  hasListed,
  onTyping,
  children,
}: {
  readonly method: LoginMethod;
  readonly last: LastLogin | undefined;
  readonly hasListed: boolean;
  /**
   * Called when the user types, to pin the method. A list of auth methods that arrives later must not replace the fields that are
   * being filled.
   */
  readonly onTyping: (login: LastLogin) => void;
  readonly children: ReactNode;
}) {
  const { type } = method;
  const { declared, error: missingCode } = useDeclared(type === 'token' ? undefined : authName(type));
  const { loginHelp, signLogin } = mountType(authName(type));
  const endpoint = type === 'oidc' ? undefined : declared?.login;
  const [token, setToken] = useState('');
  const [values, setValues] = useState<Credentials>({});
  /** The mount path typed for each type, so that it is restored after switching back. */
  const [paths, setPaths] = useState<Credentials>(() =>
    last === undefined ? {} : { [last.type]: last.mount.replace(/^auth\/|\/$/g, '') },
  );
  const mountPath = paths[type] ?? type;
  const mount =
    method.mount ??
    `auth/${mountPath
      .trim()
      .replace(/^auth\//, '')
      .replace(/\/+$/, '')}/`;
  const [keep, setKeep] = useState(false);
  const [share, setShare] = useState(false);
  const [busy, setBusy] = useState(false);
  const [error, setError] = useState<unknown>();
  const [denied, setDenied] = useState<string>();
  const [issuer, setIssuer] = useState<string>();
  const [requirement, setRequirement] = useState<MfaRequirement>();
  const waiting = useRef<AbortController>(undefined);
  useEffect(() => () => waiting.current?.abort(), []);

  const setValue = (name: string, value: string): void => {
    setValues((before) => ({ ...before, [name]: value }));
    onTyping({ type, mount });
  };
  const logIn = async (): Promise<LoginOutcome> => {
    if (type === 'token') return token;
    if (endpoint !== undefined) {
      const typed = sentCredentials(endpoint, values);
      const [target, sent] = (await signLogin?.(typed)) ?? [endpoint, typed];
      return loginAt(mount, target, sent);
    }
    waiting.current = new AbortController();
    return logInAtIssuer(mount, (values['role'] ?? '').trim(), waiting.current.signal, setIssuer);
  };
  const begin = async (granted: string): Promise<void> => {
    await loginWithToken(granted, keep);
    if (share) shareSession();
    saveLastLogin({ type, mount }, hasListed);
  };
  const submit = async (event: FormEvent): Promise<void> => {
    event.preventDefault();
    if (busy) return;
    setBusy(true);
    setError(undefined);
    setDenied(type === 'token' ? undefined : deniedLoginText(namespaceStore.get(), mount));
    try {
      const outcome = await logIn();
      if (typeof outcome === 'string') return await begin(outcome);
      setRequirement(outcome);
    } catch (failure) {
      if (!(failure instanceof DOMException && failure.name === 'AbortError')) setError(failure);
    }
    setBusy(false);
    setIssuer(undefined);
  };
  const missing =
    type === 'token'
      ? token === ''
        ? 'Enter a token.'
        : undefined
      : endpoint !== undefined
        ? missingCredential(endpoint, values)
        : undefined;

  if (requirement !== undefined)
    return (
      <SecondFactor requirement={requirement} onToken={begin} onCancel={() => setRequirement(undefined)} />
    );
  return (
    <form className="stack" noValidate onSubmit={(event) => void submit(event)}>
      {children}
      {loginHelp !== undefined && <p className="help">{loginHelp}</p>}
      {type === 'token' && (
        <TokenField
          label="Token"
          value={token}
          onChange={(typed) => {
            setToken(typed);
            onTyping({ type, mount });
          }}
        />
      )}
      {endpoint !== undefined && <LoginFields endpoint={endpoint} values={values} onChange={setValue} />}
      {type === 'oidc' && (
        <TextField
          label="Role"
          optional
          value={values['role'] ?? ''}
          onChange={(role) => setValue('role', role)}
          help="Leave empty for the default role of the mount."
        />
      )}
      {type !== 'token' && method.mount === undefined && (
        <TextField
          label="Mount path"
          value={mountPath}
          onChange={(path) => setPaths((before) => ({ ...before, [type]: path }))}
          help="Where the auth method is mounted."
        />
      )}
      <CheckboxField
        label="Stay logged in when this tab is reloaded"
        help="Keeps the token in this tab's session storage. Otherwise it is in memory only."
        checked={keep || share}
        onChange={setKeep}
      />
      <CheckboxField
        label="Share this login with the other tabs of this browser"
        help="New tabs need no login while one tab is open. Logging out in one logs out all."
        checked={share}
        onChange={setShare}
      />
      {issuer !== undefined && (
        <Notice live title="Log in in the other window.">
          <p>
            This page continues automatically. No window opened?{' '}
            <a href={issuer} target="_blank" rel="noopener noreferrer">
              Open the provider's page
            </a>
          </p>
          <Button onClick={() => waiting.current?.abort()}>Cancel</Button>
        </Notice>
      )}
      <ErrorNotice
        error={error ?? missingCode}
        title="The login failed"
        {...(denied !== undefined && deniedText(error, false) !== undefined && { denied })}
      />
      <div className="form-actions">
        <Button type="submit" kind="primary" busy={busy} why={missing}>
          {type === 'oidc' ? 'Log in with OIDC provider' : 'Log in'}
        </Button>
      </div>
      {type === 'oidc' && (
        <p className="help">
          The provider and the role must allow this redirect URI:{' '}
          <code>{oidcRedirectUri(mount.slice(5))}</code>
        </p>
      )}
    </form>
  );
}

/** The fields of a login form, derived from the declaration of its type. */
function LoginFields({
  endpoint,
  values,
  onChange,
}: {
  readonly endpoint: Endpoint;
  readonly values: Credentials;
  readonly onChange: (name: string, value: string) => void;
}) {
  return Object.entries(endpoint.fields).map(([name, field]) => {
    const optional = isOptional(endpoint, name);
    const shared = {
      label: fieldLabel(name),
      value: values[name] ?? '',
      onChange: (value: string) => onChange(name, value),
      optional,
      ...(optional && { help: field.description }),
    };
    if (name === 'password') {
      return <SecretField key={name} {...shared} autoComplete="current-password" />;
    }
    if ('sensitive' in field) return <TokenField key={name} {...shared} />;
    return <TextField key={name} {...shared} autoComplete={name === 'username' ? 'username' : 'off'} />;
  });
}
