export type Interval = { from: number; to: number };

// A Segment is a part of an axis. Its position and size are fractions of the axis.
export type Segment = Interval & { position: number; size: number; compressed: boolean };

// A TimeAxis maps times to positions from 0 to 1. All segments that are not
// compressed have the same scale, so their lengths can be compared.
export type TimeAxis = {
  segments: Segment[];
  position: (time: number) => number;
  scale: number; // milliseconds that the whole axis would cover at that scale
};

// Shorter gaps are dispatch latency rather than waits.
const shortestWait = 1000;

// timeAxis returns a linear axis over range, except that each of the waits is
// shortened to a fraction of the remaining time. waits must be sorted and disjoint.
export function timeAxis(range: Interval, waits: Interval[]): TimeAxis {
  const working = length(range) - waits.reduce((sum, wait) => sum + length(wait), 0);
  const shortened = working / Math.min(Math.max(waits.length * 2, 8), 40);
  const compressed = waits.filter((wait) => shortened > 0 && length(wait) > 4 * shortened);
  const scale = compressed.reduce((sum, wait) => sum - length(wait) + shortened, length(range));

  const segments: Segment[] = [];
  const extend = (to: number, isCompressed: boolean) => {
    const last = segments.at(-1);
    const from = last?.to ?? range.from;
    if (to <= from) return;
    segments.push({ from, to, position: last ? last.position + last.size : 0, size: (isCompressed ? shortened : to - from) / scale, compressed: isCompressed });
  };
  for (const wait of compressed) {
    extend(wait.from, false);
    extend(wait.to, true);
  }
  extend(range.to, false);

  const position = (time: number) => {
    const segment = segments.find((s) => time <= s.to);
    return segment ? segment.position + (segment.size * Math.max(time - segment.from, 0)) / length(segment) : 1;
  };
  return { segments, position, scale };
}

// waitsBetween returns the long parts of range that none of the busy intervals covers.
export function waitsBetween(range: Interval, busy: Interval[]): Interval[] {
  const waits: Interval[] = [];
  let from = range.from;
  for (const next of [...busy, { from: range.to, to: range.to }].sort((a, b) => a.from - b.from)) {
    if (next.from - from > shortestWait) waits.push({ from, to: next.from });
    from = Math.max(from, next.to);
  }
  return waits;
}

const length = (interval: Interval) => interval.to - interval.from;
