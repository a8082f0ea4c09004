/** The lag of each secondary during the last minutes, with this cluster's events. The latest value stands beside it as text. */
import '../../components/plot.css';
import { useId, useState } from 'react';
import { Link } from 'wouter';
import { LAG_WINDOW_MS, type LagSample, lagLines } from '../../cluster/lag.ts';
import { useCluster } from '../../cluster/use-cluster.ts';
import { type Mark, Plot } from '../../components/plot.tsx';
import { Segments } from '../../components/segments.tsx';
import { serverNow } from '../../session/server-clock.ts';
import { eventMarks } from '../dr/event-marks.ts';
import { LAG_UNITS, type LagMeasure, lagAmountText, lagAxis } from '../dr/lag-axis.ts';
import { useEvents } from '../dr/use-events.ts';

export type Chart = {
  readonly title: string;
  readonly samples: readonly LagSample[];
  /** The page states the latest value already. */
  readonly omitsLatest?: boolean;
};

/** More than a legend can usefully list for five minutes. */
const EVENTS_MAX = 50;

export function LagCharts({ charts }: { readonly charts: readonly Chart[] }) {
  const marks = eventMarks(useEvents('dr', EVENTS_MAX).data);
  return charts.map((chart) => <LagChart key={chart.title} {...chart} marks={marks} />);
}

function LagChart({ title, samples, omitsLatest, marks }: Chart & { readonly marks: readonly Mark[] }) {
  const id = useId();
  const { at, dr } = useCluster();
  const [measure, setMeasure] = useState<LagMeasure>(dr?.source ? 'Seconds' : 'WAL entries');
  const value = measure === 'Seconds' ? 'seconds' : 'records';
  const axis = lagAxis(measure, Math.max(0, ...samples.map((sample) => sample[value] ?? 0)));
  const newest = samples.at(-1)?.[value];
  // Convert the time of the last sample, which counts from when the page was opened, to the server's clock, which events and axis
  // labels use.
  const to = serverNow() - Math.round(performance.now() - at);
  return (
    <figure className="lag" aria-labelledby={id}>
      <figcaption>
        <strong id={id}>{title}</strong>
        {!omitsLatest && (
          <span className="muted">
            now {newest === undefined ? 'unknown' : lagAmountText(measure, newest)}
          </span>
        )}
        {!dr?.source && <Segments value={measure} options={LAG_UNITS} onChange={setMeasure} />}
      </figcaption>
      <Plot
        axis={axis}
        range={{ from: to - LAG_WINDOW_MS, to }}
        lines={lagLines(samples, value, at, axis.amountTop)}
        marks={marks}
      />
      <p className="help">
        The line starts when you open the UI. <Link href="/dr/history">Earlier hours</Link>
      </p>
    </figure>
  );
}
