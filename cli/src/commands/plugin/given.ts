/** The arguments that name a plugin. */
import { exactly } from '../../arguments.ts';
import { Failure } from '../../failure.ts';

const TYPES: readonly string[] = ['auth', 'database', 'secret'];

export function pluginType(given: string, context: string = ''): string {
  if (TYPES.includes(given)) return given;
  throw new Failure(
    2,
    `${context}"${given}" is not a supported plugin type: use "auth", "database" or "secret"`,
  );
}

/** Parses the arguments TYPE and NAME, and returns them with the plugin's catalog path. */
export function namedPlugin(args: readonly string[]): {
  readonly type: string;
  readonly name: string;
  readonly path: string;
} {
  const [first, second] = exactly(2, args);
  const [type, name] = [pluginType(first.trim()), second.trim()];
  return { type, name, path: `sys/plugins/catalog/${type}/${name}` };
}
