/** The server's replication history: the lag of the last hours, and the events in order. */
import './dr.css';
import '../../components/plot.css';
import type { Lag } from '@holdfast/api/history';
import { useState } from 'react';
import { useSearchParams } from 'wouter';
import { useTypedRead } from '../../api/use-typed-read.ts';
import { useCluster } from '../../cluster/use-cluster.ts';
import { CopyButton } from '../../components/copy.tsx';
import { Card, Empty, ErrorNotice, Loading } from '../../components/page.tsx';
import { type Mark, Plot } from '../../components/plot.tsx';
import { Segments } from '../../components/segments.tsx';
import { durationText, utcText } from '../../components/time.ts';
import { type ReplicationType, TYPES } from '../replication/types.ts';
import { eventMarks } from './event-marks.ts';
import { LAG_UNITS, type LagMeasure, lagAmountText, lagAxis } from './lag-axis.ts';
import { spanOf, stairsOf } from './lag-steps.ts';
import { useEvents } from './use-events.ts';

const WINDOWS = ['15m', '1h', '6h', '24h', '48h'] as const;

/** The most events that a cluster stores. */
const EVENTS_MAX = 500;

export function HistoryCards({ type }: { readonly type: ReplicationType }) {
  const events = useEvents(type, EVENTS_MAX);
  return (
    <>
      <LagCard type={type} marks={eventMarks(events.data)} />
      <EventsCard {...events} />
    </>
  );
}

function LagCard({ type, marks }: { readonly type: ReplicationType; readonly marks: readonly Mark[] }) {
  const { dr } = useCluster();
  const [search, setSearch] = useSearchParams();
  const window = WINDOWS.find((name) => name === search.get('window')) ?? '1h';
  const [measure, setMeasure] = useState<LagMeasure>('Seconds');
  const { data, error, loading } = useTypedRead<Lag>(
    TYPES[type].lag,
    { window },
    { token: null, everyMs: 10_000 },
  );
  return (
    <Card
      title="Lag"
      actions={
        <span className="with-action">
          {type === 'dr' && !dr?.source && (
            <Segments value={measure} options={LAG_UNITS} onChange={setMeasure} />
          )}
          <Segments
            value={window}
            options={WINDOWS}
            onChange={(next) => setSearch({ window: next }, { replace: true })}
          />
        </span>
      }
    >
      <ErrorNotice error={error} title="The lag cannot be read" />
      {loading && <Loading what="Loading the lag" />}
      {data?.standbys.length === 0 && <Empty title="No replication lag was recorded in that window" />}
      {data?.standbys.map((standby) => (
        <LagFigure key={standby.name} lag={data} standby={standby} measure={measure} marks={marks} />
      ))}
    </Card>
  );
}

function LagFigure({
  lag,
  standby: { name, points },
  measure,
  marks,
}: {
  readonly lag: Lag;
  readonly standby: Lag['standbys'][number];
  readonly measure: LagMeasure;
  readonly marks: readonly Mark[];
}) {
  const unit = measure === 'Seconds' ? 'lag_seconds' : 'lag_records';
  const known = points.flatMap((step) => step[unit] ?? []);
  const most = Math.max(0, ...known);
  const axis = lagAxis(measure, most);
  const outages = points.filter(({ connected }) => !connected).map((step) => spanOf(lag, step));
  return (
    <figure className="lag">
      <figcaption>
        <strong>{name}</strong>
        <span className="muted">
          {known.length === 0 ? 'Unknown.' : `Maximum lag: ${lagAmountText(measure, most)}.`} Each step shows
          the maximum over {durationText(lag.step_seconds)}.
          {outages.length > 0 && ' The link was down in shaded steps.'}
        </span>
      </figcaption>
      <Plot
        axis={axis}
        range={{ from: Date.parse(lag.from), to: Date.parse(lag.to) }}
        lines={stairsOf(lag, points, unit, axis.amountTop)}
        marks={marks}
        outages={outages}
      />
    </figure>
  );
}

function EventsCard({ data, error, loading }: ReturnType<typeof useEvents>) {
  const events = data?.events ?? [];
  const text = events.map((event) => `${utcText(event.time)}  ${event.text}`).join('\n');
  return (
    <Card
      title="Events"
      actions={text !== '' && <CopyButton text={text} label="Copy events" copied="Events copied!" />}
    >
      <ErrorNotice error={error} title="The events cannot be read" />
      {loading && <Loading what="Loading the events" />}
      {data?.events.length === 0 && <Empty title="This cluster has recorded no events" />}
      {[...Map.groupBy(events.toReversed(), ({ time }) => time.slice(0, 10))].map(([day, ofDay]) => (
        <div key={day} className="stack tight">
          <h3>
            {day} <span className="help">UTC, newest first</span>
          </h3>
          <ol className="events">
            {ofDay.map((event) => (
              <li key={event.time + event.text} className={event.level}>
                <time dateTime={event.time}>{event.time.slice(11, 19)} UTC</time>
                <p>{event.text}</p>
              </li>
            ))}
          </ol>
        </div>
      ))}
    </Card>
  );
}
