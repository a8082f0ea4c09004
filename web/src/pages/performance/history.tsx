import { HistoryCards } from '../dr/history-cards.tsx';
import { PerformanceLayout } from './layout.tsx';

export default function History() {
  return <PerformanceLayout>{() => <HistoryCards type="performance" />}</PerformanceLayout>;
}
