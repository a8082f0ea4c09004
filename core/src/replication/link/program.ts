/** Which build a cluster runs, and which data that build can serve. Both sides send this in the handshake. */
import { BACKEND_TYPES } from '@holdfast/api/backend-types';
import { FEATURES, type Features } from '../../storage/ledger/features.ts';

export type Abilities = {
  /** The newest data format that it reads (docs/formats). */
  readonly format: number;
  /** Types of secrets engines, and of auth methods with the prefix `auth/`. */
  readonly types: readonly string[];
  readonly features: Features;
};

type Greeting = {
  readonly version: number;
  readonly software: string;
  readonly abilities?: Abilities | undefined;
};

const FORMAT_1: Abilities = {
  format: 1,
  types: ['cubbyhole', 'identity', 'kv', 'system', 'auth/token', 'auth/userpass'],
  features: [],
};

const FORMAT_2: Abilities = {
  format: 2,
  types: [
    ...FORMAT_1.types,
    ...['database', 'pki', 'ssh', 'totp', 'transit'],
    ...['auth/approle', 'auth/cert', 'auth/jwt', 'auth/kubernetes', 'auth/oidc'],
  ],
  features: [],
};

/** The abilities of this build. */
export const ABILITIES: Abilities = {
  format: 3,
  types: [
    ...BACKEND_TYPES.map(({ kind, name }) => (kind === 'auth' ? `auth/${name}` : name)),
    ...['system', 'external-plugin', 'auth/external-plugin'],
  ],
  features: FEATURES,
};

/** Releases that read an older format have only the Shamir seal. */
export const AUTO_UNSEAL_FORMAT = 3;

/** Returns a peer's abilities. Two releases call themselves 0.1.0 and send none: the first uses protocol version 1, the second 3. */
export function abilitiesOf({ version, abilities }: Greeting): Abilities {
  return abilities ?? (version < 3 ? FORMAT_1 : FORMAT_2);
}

/** The message for refusing a node or secondary that lacks features. */
export function tooOldText(who: string, lacking: Features): string {
  return `this cluster uses features that the version of ${who} lacks (${lacking.join(', ')}): upgrade it`;
}

/** Returns the build that a peer names in its handshake frame, for display. */
export function softwareOf({ version, software, abilities }: Greeting): string {
  const shown = software.replace(/\p{C}/gu, '');
  return abilities === undefined ? `${shown} (link version ${version})` : shown;
}

export function buildOf(config: { readonly version: string; readonly build?: string }): string {
  return config.build ?? config.version;
}

/** Extracts `0.2.0` from `0.2.0-dev+1a2b3c4d`. */
export function versionOf(build: string): string {
  return build.replace(/[-+ ].*/s, '');
}
