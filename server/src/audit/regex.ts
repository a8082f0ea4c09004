/** Regular expressions for audit filters. The library loads when a device first needs one. */
import type { CompileRegex } from '@holdfast/core/model/audit/expression';

export async function loadRegex(): Promise<CompileRegex> {
  const { RE2JS } = await import('re2js');
  return (source) => {
    const pattern = RE2JS.compile(source);
    return (text) => pattern.matcher(text).find();
  };
}
