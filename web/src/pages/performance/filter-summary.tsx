import type { ShownFilter } from '@holdfast/api/paths-filter';
import { useTypedRead } from '../../api/use-typed-read.ts';
import { filterText, PATHS_FILTER } from './filter.ts';

/** The stored filter of a secondary, in one line. */
export function FilterSummary({ id }: { readonly id: string }) {
  const { data, loading } = useTypedRead<ShownFilter>(PATHS_FILTER, { id });
  if (data !== undefined) return <span className="wide-name">{filterText(data)}</span>;
  return <span className="muted">{loading ? 'Loading' : 'Unknown: the filter cannot be read'}</span>;
}
