/** Formats a time in UTC with a Go layout, whose reference time is Monday, 2 January 2006, 15:04:05. */

const MONTHS = 'January February March April May June July August September October November December';
const DAYS = 'Sunday Monday Tuesday Wednesday Thursday Friday Saturday';

const ELEMENT =
  /January|Jan|Monday|Mon|MST|2006|15|0[1-6]|_2(?!006)|[1-5]|PM|pm|[Z-]07(?::?00)?|\.(?:0+|9+)(?!\d)/g;

export function goTime(layout: string, time: number): string {
  const date = new Date(time);
  const [year = '', month = '', day = '', hour = '', minute = '', second = '', ms = ''] = date
    .toISOString()
    .split(/\D/);
  const January = MONTHS.split(' ')[date.getUTCMonth()] ?? '';
  const Monday = DAYS.split(' ')[date.getUTCDay()] ?? '';
  const PM = Number(hour) < 12 ? 'AM' : 'PM';
  const elements: Readonly<Record<string, string>> = {
    ...{ January, Jan: January.slice(0, 3), Monday, Mon: Monday.slice(0, 3), PM, pm: PM.toLowerCase() },
    ...{ 2006: year, '06': year.slice(2), '01': month, '02': day, _2: day.replace(/^0/, ' '), MST: 'UTC' },
    ...{ 15: hour, '03': String(Number(hour) % 12 || 12).padStart(2, '0'), '04': minute, '05': second },
  };
  return layout.replace(ELEMENT, (element) => {
    if (element.startsWith('Z')) return 'Z';
    if (element.startsWith('-')) return element.replace('-07', '+00');
    if (!element.startsWith('.')) return elements[element] ?? String(Number(elements[`0${element}`]));
    const fraction = `.${ms}000000`.slice(0, element.length);
    return element.endsWith('9') ? fraction.replace(/\.?0*$/, '') : fraction;
  });
}
