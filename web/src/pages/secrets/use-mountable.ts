import { sysPluginsCatalog } from '@holdfast/api/endpoints/sys-plugins-catalog';
import { useRead } from '../../api/use-read.ts';
import { inOrder, isHiddenAlias, knownTypes } from '../../mount-types.ts';
import { type Plugin, pluginsIn } from '../plugins/catalog.ts';

type Mountable = {
  /** The built-in types; those that this UI knows if the server does not list them. */
  readonly types: readonly string[];
  readonly plugins: readonly Plugin[];
  /** The fields that enable a built-in type, or the plugin with that key. */
  readonly fieldsOf: (choice: string) => { readonly type: string; readonly plugin_version?: string };
};

/** The secrets engines or auth methods that this server can mount. */
export function useMountable(kind: 'auth' | 'secret'): Mountable {
  const all = pluginsIn(useRead(sysPluginsCatalog).answer?.data).filter(({ type }) => type === kind);
  // Without a version, kv always means the built-in engine.
  const plugins = all.filter(({ isBuiltIn, key }) => !isBuiltIn && key !== 'secret/kv/');
  const builtIn = all.filter(({ isBuiltIn, name }) => isBuiltIn && !isHiddenAlias(kind, name));
  return {
    types:
      all.length === 0
        ? knownTypes(kind)
        : inOrder(
            builtIn.map(({ name }) => name),
            kind,
          ),
    plugins,
    fieldsOf(choice) {
      // Without its version, a built-in type could resolve to a plugin of the same name.
      const chosen = plugins.some(({ name }) => name === choice)
        ? builtIn.find(({ name }) => name === choice)
        : plugins.find(({ key }) => key === choice);
      return { type: chosen?.name ?? choice, ...(chosen?.version && { plugin_version: chosen.version }) };
    },
  };
}
