/** Lines in a square of 100 by 100, with a scale and the times below. The figures stand beside it as text. */
import './plot.css';

export type Span = { readonly x: number; readonly width: number };

export function Plot({
  top,
  lines,
  times,
  outages = [],
}: {
  readonly top: number;
  readonly lines: readonly string[];
  readonly times: readonly string[];
  readonly outages?: readonly Span[];
}) {
  return (
    <div className="chart" aria-hidden="true">
      <div className="chart-scale">
        <span>{shortNumber(top)}</span>
        <span>{shortNumber(top / 2)}</span>
        <span>0</span>
      </div>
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
      <div className="chart-time">
        {times.map((time) => (
          <span key={time}>{time}</span>
        ))}
      </div>
    </div>
  );
}

function shortNumber(value: number): string {
  return value >= 1_000_000 ? `${value / 1_000_000}M` : value >= 1_000 ? `${value / 1_000}k` : String(value);
}
