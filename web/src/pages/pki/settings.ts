import { pki } from './endpoints.ts';

/** For the settings page of the mount. */
export const SETTINGS = ['urls', 'cluster', 'crl', 'acme', 'auto-tidy'].map((name) => pki(`config/${name}`));
