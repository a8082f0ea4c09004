import { pki } from './endpoints.ts';

/** The configuration endpoints on the mount's settings page. */
export const SETTINGS = ['urls', 'cluster', 'crl', 'acme', 'auto-tidy'].map((name) => pki(`config/${name}`));
