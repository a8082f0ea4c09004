import { ReplicationFrame } from '../replication/frame.tsx';
import { HistoryCards } from './history-cards.tsx';

export default function History() {
  return (
    <ReplicationFrame>
      <HistoryCards type="dr" />
    </ReplicationFrame>
  );
}
