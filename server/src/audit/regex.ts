/** Regular expressions for the filters of audit devices and subscriptions. The library loads when a filter first needs one. */
import type { CompileRegex } from '@holdfast/core/base/expression';

export async function loadRegex(): Promise<CompileRegex> {
  const { RE2JS } = await import('re2js');
  return (source) => {
    const pattern = RE2JS.compile(source);
    return (text) => pattern.matcher(text).find();
  };
}
