/**
 * Lets a key ceremony survive a reload, in the tab's session storage. It stores no key share and no token, and never both the
 * one-time password and the encoded token, which together yield the token.
 */
import { type SecretName, secretsStore } from './secrets.ts';

type Secrets = ReturnType<typeof secretsStore.get>;

const STORAGE_KEY = 'holdfast-ceremony';
const NAMES: readonly SecretName[] = ['otp', 'otp-nonce', 'pgp-fingerprint', 'encoded-token'];

let isResumed = false;

/** Selects the secrets that may be stored. Pure. */
export function storableSecrets(secrets: Secrets): Secrets {
  const { otp, 'otp-nonce': nonce, 'encoded-token': encoded, 'operation-token': token } = secrets;
  const hasToken = Boolean(token) || (otp !== undefined && encoded !== undefined);
  if (hasToken || (nonce ?? encoded) === undefined) return {};
  return Object.fromEntries(
    NAMES.flatMap((name) => (typeof secrets[name] === 'string' ? [[name, secrets[name]]] : [])),
  );
}

/**
 * Restores the stored secrets, and keeps the storage up to date from then on. Only the first call has an effect, when the
 * cluster's role is first known. `isPossible` says whether that role has key ceremonies.
 */
export function resumeCeremony(isPossible: boolean): void {
  if (isResumed) return;
  isResumed = true;
  if (isPossible) secretsStore.set({ ...stored(), ...secretsStore.get() });
  store();
  secretsStore.subscribe(store);
}

function stored(): Secrets {
  try {
    return storableSecrets(JSON.parse(sessionStorage.getItem(STORAGE_KEY) ?? '{}'));
  } catch {
    // Unreadable data counts as no ceremony.
    return {};
  }
}

function store(): void {
  const kept = storableSecrets(secretsStore.get());
  if (Object.keys(kept).length === 0) globalThis.sessionStorage?.removeItem(STORAGE_KEY);
  else globalThis.sessionStorage?.setItem(STORAGE_KEY, JSON.stringify(kept));
}
