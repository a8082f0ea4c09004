/** Downloads a snapshot. The browser holds all of it before it saves the file, so no truncated file is saved. */
import { sysStorageRaftSnapshot } from '@holdfast/api/endpoints/sys-storage-raft';
import { Download } from 'lucide-react';
import { useState } from 'react';
import { readFile } from '../../api/call.ts';
import { useDenial } from '../../api/use-denial-reason.ts';
import { useThisCluster } from '../../cluster/use-cluster.ts';
import { Button, ButtonLink } from '../../components/button.tsx';
import { downloadFile } from '../../components/copy.tsx';
import { Card, ErrorNotice, Notice } from '../../components/page.tsx';
import { bytesText } from '../../components/time.ts';
import { useSending } from '../../components/use-sending.ts';

export function Snapshot() {
  const whyNot = useDenial('sys/storage/raft/snapshot', 'read');
  const { word } = useThisCluster();
  const { busy, failure, send } = useSending();
  const [saved, setSaved] = useState<string>();
  const download = async (): Promise<void> => {
    setSaved(undefined);
    const file = await readFile(sysStorageRaftSnapshot);
    const name = `${word.replace(/[^\w.-]+/g, '-')}-${new Date().toISOString().replace(/[-:]|\.\d+/g, '')}.snap`;
    downloadFile(name, file);
    setSaved(`Downloaded ${name} (${bytesText(file.size)}).`);
  };
  return (
    <Card title="Snapshot">
      <p>
        One encrypted file with all data of this cluster. A restore needs the seal and keys that are valid
        now. For a large cluster, use <code>holdfast operator raft snapshot save</code>, which streams to
        disk.
      </p>
      <ErrorNotice error={failure} title="The snapshot was not downloaded" />
      {saved !== undefined && <Notice tone="success" live title={saved} />}
      <div className="form-actions">
        <Button busy={busy} why={whyNot} onClick={() => void send(download)}>
          <Download /> Download a snapshot
        </Button>
        <ButtonLink to="/storage/raft/restore" needs={{ path: 'sys/storage/raft/', change: true }}>
          Restore a Vault snapshot
        </ButtonLink>
      </div>
    </Card>
  );
}
