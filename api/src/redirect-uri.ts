/** The redirect URIs of OIDC clients that a browser may be sent to. */

/** URI schemes that run or read something in the origin of the Web UI, instead of leaving it. */
const LOCAL_SCHEMES = /^(?:about|blob|data|file|filesystem|javascript|vbscript|view-source):/i;
/** Matches an absolute URI without spaces and control characters, which browsers strip before they read the scheme. */
const ABSOLUTE = /^[a-z][a-z0-9+.-]*:[^\s\p{Cc}]+$/iu;

/** Whether `uri` is absolute and leads to a site or to a native application. */
export function isNavigable(uri: string): boolean {
  return ABSOLUTE.test(uri) && !LOCAL_SCHEMES.test(uri);
}
