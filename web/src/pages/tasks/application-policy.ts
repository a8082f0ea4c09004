/** The policy for one folder of a KV mount. Pure. */
import { policyRule } from './input.ts';

export type Folder = { readonly mount: string; readonly version: 1 | 2; readonly folder: string };

/** The API path at which a secret is read and written. */
export function dataPath({ mount, version, folder }: Folder, name: string): string {
  return `${mount}/${version === 2 ? 'data/' : ''}${folder}/${name}`;
}

/** Returns the policy text for a KV folder. In version 2, a writer can delete and undelete versions, but cannot destroy them. */
export function folderPolicy(target: Folder, mayWrite: boolean): string {
  const { mount, version, folder } = target;
  const data = dataPath(target, '*');
  if (version === 1)
    return policyRule(data, ['read', 'list', ...(mayWrite ? ['create', 'update', 'delete'] : [])]);
  return [
    policyRule(data, ['read', ...(mayWrite ? ['create', 'update', 'patch', 'delete'] : [])]),
    policyRule(`${mount}/metadata/${folder}/*`, ['read', 'list']),
    ...(mayWrite ? ['delete', 'undelete'] : []).map((verb) =>
      policyRule(`${mount}/${verb}/${folder}/*`, ['update']),
    ),
  ].join('\n');
}
