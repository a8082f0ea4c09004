/** Reads the parameters of the current route. It decodes what `route-paths.ts` encodes. */
import { useParams } from 'wouter';
import { fromUrl } from './route-paths.ts';

export type RouteParams = {
  /** The mount path, with a trailing slash, and without `auth/` for auth methods. */
  readonly mount: string;
  /** What `*` in the route matched, without slashes around it. */
  readonly path: string;
  /** What `:name` matched. */
  readonly name: string;
  /** What `:tab` matched; empty when the route has none. */
  readonly tab: string;
};

export function useRouteParams(): RouteParams {
  const params: Readonly<Record<string, string | undefined>> = useParams();
  return {
    mount: `${fromUrl(params['mount'] ?? '')}/`,
    path: fromUrl(params['*'] ?? '').replace(/^\/+|\/+$/g, ''),
    name: fromUrl(params['name'] ?? ''),
    tab: fromUrl(params['tab'] ?? ''),
  };
}
