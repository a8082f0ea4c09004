/** A chart over time: lines in a square of 100 by 100, axes with units, and numbered events with their legend. */
import './plot.css';
import { useState } from 'react';
import { type Axis, groupMarks, type MarkGroup, type TimeRange, timeTicks } from './plot-scale.ts';
import { clockText, numberText } from './time.ts';

export type Span = { readonly x: number; readonly width: number };

export type Mark = {
  /** In ms since 1970. */
  readonly time: number;
  readonly level: 'info' | 'warn' | 'error';
  /** A word or two for the legend. */
  readonly label: string;
  readonly text: string;
};

const LEVELS = ['error', 'warn', 'info'] as const;
const LABELS_MAX = 3;

export function Plot({
  axis,
  range,
  lines,
  marks,
  outages = [],
}: {
  readonly axis: Axis;
  readonly range: TimeRange;
  readonly lines: readonly string[];
  readonly marks: readonly Mark[];
  readonly outages?: readonly Span[];
}) {
  const groups = groupMarks(range, marks);
  // The open group is identified by the time of its first event, because a group moves and is renumbered as time passes.
  const [chosen, choose] = useState<number>();
  const open = groups.find((group) => group.marks.some(({ time }) => time === chosen));
  const summary = `${axis.title}, from ${clockText(range.from)} to ${clockText(range.to)}`;
  return (
    <div className="chart">
      <span className="chart-title">{axis.title}</span>
      <svg className="chart-area" role="img" aria-label={summary}>
        <svg viewBox="0 0 100 100" preserveAspectRatio="none" aria-hidden="true">
          {outages.map((span) => (
            <rect key={span.x} className="outage" {...span} height={100} />
          ))}
          {[0, 50, 100].map((y) => (
            <line key={y} className={y === 100 ? 'axis' : 'guide'} x1={0} x2={100} y1={y} y2={y} />
          ))}
          {lines.map((points) => (
            // A line of one point shows as a dot.
            <polyline key={points} className="line" points={`${points} ${points.split(' ').at(-1)}`} />
          ))}
        </svg>
        {[0, 50, 100].map((y) => (
          <text key={y} x={-8} y={`${y}%`} dy="0.35em" textAnchor="end">
            {shortNumber(axis.top * (1 - y / 100))}
          </text>
        ))}
        {timeTicks(range).map(({ x, label }) => (
          <svg key={x} x={`${x}%`} y="100%" aria-hidden="true">
            <line className="axis" y2={4} />
            <text y={18} textAnchor="middle">
              {label}
            </text>
          </svg>
        ))}
        {groups.map((group, at) => (
          <g key={group.marks[0].time} className={markerClass(group, group === open)}>
            <line x1={`${group.x}%`} x2={`${group.x}%`} y1={-4} y2="100%" />
            <circle cx={`${group.x}%`} cy={-12} r={9} />
            <text x={`${group.x}%`} y={-12} dy="0.35em" textAnchor="middle">
              {at + 1}
            </text>
          </g>
        ))}
      </svg>
      <span className="chart-title time">Time (UTC)</span>
      {groups.length > 0 && (
        <ol className="chart-legend" aria-label="Events in the chart">
          {groups.map((group, at) => (
            <LegendEntry
              key={group.marks[0].time}
              group={group}
              number={at + 1}
              isOpen={group === open}
              toggle={() => choose(group === open ? undefined : group.marks[0].time)}
            />
          ))}
        </ol>
      )}
    </div>
  );
}

function LegendEntry({
  group,
  number,
  isOpen,
  toggle,
}: {
  readonly group: MarkGroup<Mark>;
  readonly number: number;
  readonly isOpen: boolean;
  readonly toggle: () => void;
}) {
  const labels = [...new Set(group.marks.map(({ label }) => label))];
  // If not all labels fit, the most severe are shown.
  const gravest = [...new Set(byLevel(group).map(({ label }) => label))].slice(0, LABELS_MAX);
  const more = labels.length - gravest.length;
  return (
    <li className={markerClass(group, isOpen)}>
      <button type="button" aria-expanded={isOpen} onClick={toggle}>
        <span className="marker-number">{number}</span>{' '}
        <span>
          <span className="muted">{clockText(group.marks[0].time)}</span>{' '}
          {labels.filter((label) => gravest.includes(label)).join(', ')}
          {more > 0 && ` and ${more} more`}
        </span>
      </button>
      {isOpen &&
        group.marks.map(({ time, text }) => (
          <p key={time + text}>
            <span className="muted">{clockText(time)}</span> {text}
          </p>
        ))}
    </li>
  );
}

function byLevel({ marks }: MarkGroup<Mark>): readonly Mark[] {
  return LEVELS.flatMap((level) => marks.filter((mark) => mark.level === level));
}

function markerClass(group: MarkGroup<Mark>, isOpen: boolean): string {
  return `marker level-${byLevel(group)[0]?.level}${isOpen ? ' chosen' : ''}`;
}

function shortNumber(value: number): string {
  if (value >= 1_000_000) return `${value / 1_000_000}M`;
  return value >= 10_000 ? `${value / 1_000}k` : numberText(value);
}
