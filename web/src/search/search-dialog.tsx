/** One field that leads to any page, mount, policy or secret. */
import './search.css';
import { Autocomplete } from '@base-ui/react/autocomplete';
import { Dialog } from '@base-ui/react/dialog';
import { Search, X } from 'lucide-react';
import { useState } from 'react';
import { useLocation } from 'wouter';
import type { SearchState } from '../api/use-search.ts';
import { useCluster } from '../cluster/use-cluster.ts';
import { ErrorNotice } from '../components/page.tsx';
import { countedText } from '../components/time.ts';
import { type Result, useResults } from './use-results.ts';

export default function SearchDialog({ onClose }: { readonly onClose: () => void }) {
  const [typed, setTyped] = useState('');
  const [, go] = useLocation();
  const { results, secrets } = useResults(typed);
  const label = useCluster().screen === 'app' ? 'Search secrets, mounts, policies and pages' : 'Search pages';
  return (
    <Dialog.Root open onOpenChange={(open) => open || onClose()}>
      <Dialog.Portal>
        <Dialog.Backdrop className="backdrop" />
        <Dialog.Popup className="dialog search" aria-label="Search">
          <Autocomplete.Root
            open
            inline
            items={results}
            filter={null}
            autoHighlight="always"
            keepHighlight
            value={typed}
            onValueChange={(text, { reason }) => reason === 'input-change' && setTyped(text)}
          >
            <div className="search-field">
              <Search />
              <Autocomplete.Input aria-label={label} placeholder={label} spellCheck={false} />
              <Dialog.Close className="top-button" aria-label="Close">
                <X />
              </Dialog.Close>
            </div>
            <Autocomplete.List className="search-results" aria-label="Results">
              {(result: Result) => (
                <Autocomplete.Item
                  key={`${result.to} ${result.label}`}
                  value={result}
                  onClick={() => {
                    onClose();
                    go(result.to);
                  }}
                >
                  <result.icon />
                  <span>{result.label}</span>
                  <small>{result.kind}</small>
                </Autocomplete.Item>
              )}
            </Autocomplete.List>
          </Autocomplete.Root>
          <ErrorNotice error={secrets.error} title="Secrets could not be searched" />
          <p className="search-status" role="status">
            {statusText(results.length, secrets)}
          </p>
        </Dialog.Popup>
      </Dialog.Portal>
    </Dialog.Root>
  );
}

function statusText(count: number, { state }: SearchState): string {
  if (state === 'searching') return 'Searching secret names…';
  if (count === 0)
    return 'No results among the pages, and the mounts, policies and secrets that your token can list.';
  return `${countedText(count, 'result')}. Arrow keys select, Enter opens.`;
}
