/** Which build a cluster runs, and which data that build can serve. Both sides send this in the handshake. */
import { BACKEND_TYPES } from '@holdfast/api/backend-types';
import { FEATURES, type Features, LOCAL_MARK } from '../../storage/ledger/features.ts';

export type Abilities = {
  /** The newest data format that it reads (docs/formats). */
  readonly format: number;
  /** Types of secrets engines, and of auth methods with the prefix `auth/`. */
  readonly types: readonly string[];
  readonly features: Features;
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

/** Whether a peer with these features runs 0.5.0 or later. Names are compared, because development builds share a version number. */
export function isSupportedPeer(features: Features): boolean {
  return features.includes(LOCAL_MARK);
}

/** The message for refusing a peer that is older than 0.5.0. `software` is the build that it names. */
export function unsupportedPeerText(role: 'primary' | 'secondary', software: string): string {
  return `the ${role} runs ${softwareOf({ software })}, and this version replicates only with 0.5.0 or later: upgrade both sites to 0.5.0 first, or stop both sites and start both on this version`;
}

/** The message for refusing a node or secondary that lacks features. */
export function tooOldText(who: string, lacking: Features): string {
  return `this cluster uses features that the version of ${who} lacks (${lacking.join(', ')}): upgrade it`;
}

/** Returns the build that a peer names in its handshake frame, for display. */
export function softwareOf({ software }: { readonly software: string }): string {
  return software.replace(/\p{C}/gu, '');
}

export function buildOf(config: { readonly version: string; readonly build?: string }): string {
  return config.build ?? config.version;
}

/** Extracts `0.2.0` from `0.2.0-dev+1a2b3c4d`. */
export function versionOf(build: string): string {
  return build.replace(/[-+ ].*/s, '');
}
