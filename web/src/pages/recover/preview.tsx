/** An item as a loaded snapshot has it, with masked values. */
import { READ_SNAPSHOT_PARAMETER } from '@holdfast/api/loaded-snapshot';
import { isObject } from '@holdfast/api/values';
import { useEffect, useState } from 'react';
import { callPath, type Json } from '../../api/call.ts';
import { encodePath } from '../../api/endpoint-request.ts';
import { exactData } from '../../api/exact-json.ts';
import { Button } from '../../components/button.tsx';
import { Dialog } from '../../components/dialog.tsx';
import { ErrorNotice, Loading } from '../../components/page.tsx';
import { ValueTable } from '../secrets/value-table.tsx';

export function Preview({
  id,
  path,
  onClose,
}: {
  readonly id: string;
  readonly path: string;
  readonly onClose: () => void;
}) {
  const [read, setRead] = useState<{ readonly data?: Json; readonly error?: unknown }>();
  const [shown, setShown] = useState(false);
  useEffect(() => {
    const target = `${encodePath(path)}?${READ_SNAPSHOT_PARAMETER}=${encodeURIComponent(id)}`;
    callPath({ method: 'GET', path: target, body: undefined, contentType: '' }).then(
      (answer) => setRead({ data: exactData(answer) }),
      (error: unknown) => setRead({ error }),
    );
  }, [id, path]);
  const { data, metadata } = read?.data ?? {};
  const isVersioned = path.includes('/data/') && isObject(data) && isObject(metadata);
  return (
    <Dialog open onClose={onClose} title={path}>
      <div className="stack">
        <p className="help">As it is in the backup{isVersioned && `: version ${metadata['version']}`}.</p>
        {read === undefined && <Loading what="Reading the backup" />}
        <ErrorNotice error={read?.error} title="This path cannot be read from the backup" />
        {read?.data && <ValueTable document={isVersioned ? data : read.data} shown={shown} />}
        <div className="dialog-actions">
          {read?.data && (
            <Button onClick={() => setShown(!shown)}>{shown ? 'Hide values' : 'Show values'}</Button>
          )}
          <Button onClick={onClose}>Close</Button>
        </div>
      </div>
    </Dialog>
  );
}
