/** The plugins that sys/plugins/catalog lists. Pure. */
import type { Json } from '../../api/call.ts';
import { list, object, text } from '../../cluster/json-fields.ts';

export type Plugin = { readonly [field in 'type' | 'name' | 'version' | 'sha256' | 'state']: string } & {
  /** Distinguishes it from other versions, and from the built-in types in a choice. */
  readonly key: string;
  readonly isBuiltIn: boolean;
};

export function pluginsIn(catalog: Json | undefined): readonly Plugin[] {
  return list(catalog?.['detailed']).map((entry) => {
    const field = (name: string) => text(object(entry)?.[name]);
    const [type, name, version] = [field('type'), field('name'), field('version')];
    return {
      type,
      name,
      version,
      sha256: field('sha256'),
      state: field('state'),
      key: `${type}/${name}/${version}`,
      isBuiltIn: object(entry)?.['builtin'] === true,
    };
  });
}

/** Returns the plugin's option in the choice of a mount type to enable. */
export function pluginChoice({ key, name, version }: Plugin) {
  return { value: key, label: name, text: `External plugin, ${version || 'unversioned'}.` };
}
