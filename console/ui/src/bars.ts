import { h, type Kids } from './h';
import { t, tn } from './words';

// A Bar counts the runs enqueued in one interval of a chart.
export type Bar = {
  n: number;
  bad: number; // failed or retrying
  failedEarlier: number; // other runs with a failed attempt
  failedAttempts: number;
};

export const emptyBar = (): Bar => ({ n: 0, bad: 0, failedEarlier: 0, failedAttempts: 0 });

const minHeight = 1.5; // px; keeps a single failure visible

// stackedBar draws a bar upward from the baseline, with failures at the bottom.
export function stackedBar(bar: Bar, x: number, baseline: number, width: number, fullHeight: number): Kids {
  let y = baseline;
  return Object.entries({ bad: bar.bad, earlier: bar.failedEarlier, ok: bar.n - bar.bad - bar.failedEarlier }).map(([kind, n]) => {
    if (n <= 0) return null;
    const height = Math.max(minHeight, (fullHeight * n) / bar.n);
    y -= height;
    return h('rect', { class: kind, x, y, width, height, rx: 1 });
  });
}

// failureLines returns the tooltip lines for a bar's failures, each preceded by
// a newline.
export function failureLines(bar: Bar): string {
  return [
    bar.bad && t('{n} failed or retrying', { n: bar.bad }),
    bar.failedEarlier && t('{n} with earlier failures', { n: bar.failedEarlier }),
    bar.failedAttempts && tn('{n} failed attempt', '{n} failed attempts', bar.failedAttempts),
  ]
    .map((line) => (line ? `\n${line}` : ''))
    .join('');
}

// chartSummary describes a chart for screen readers.
export function chartSummary(bars: Bar[]): string {
  const sum = (key: keyof Bar) => bars.reduce((total, bar) => total + bar[key], 0);
  const attempts = tn('{n} failed attempt', '{n} failed attempts', sum('failedAttempts'));
  return `${t('{n} total, {m} failed', { n: sum('n'), m: sum('bad') })}. ${attempts}`;
}

// barLegend explains the colors of stackedBar.
export function barLegend(): Kids {
  return [
    h('span', h('i.sw.bg-ok'), t('no failures')),
    h('span', h('i.sw.bg-earlier'), t('earlier failures')),
    h('span', h('i.sw.bg-bad'), t('failed or retrying')),
  ];
}
