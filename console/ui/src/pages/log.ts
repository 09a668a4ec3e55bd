import { useSignal } from '@preact/signals';
import { useEffect, useRef } from 'preact/hooks';
import { getLines } from '../api';
import { h } from '../h';
import { usePoll } from '../live';
import { input } from '../parts';
import { apiURL } from '../router';
import { hms, ms, zoneText } from '../time';
import type { LogLine } from '../types';
import { t } from '../words';

const most = 1000; // lines on the page; the file has all
const tail = 100; // lines that are read to see what is new

const keyOf = (l: LogLine) => `${l.attempt}.${l.number}.${l.source}`;

// extend joins the end of a log to the lines that are shown. It returns undefined if there may be lines between them.
function extend(shown: LogLine[], end: LogLine[]): LogLine[] | undefined {
  if (!end[0]) return end;
  const first = keyOf(end[0]);
  const at = shown.findIndex(l => keyOf(l) === first);
  return at < 0 ? undefined : [...shown.slice(0, at), ...end];
}

// Log is what a run has said, and what it says while one looks. The text is looked for by the server, in the whole log.
export function Log({ id, final }: { id: string; final: boolean }) {
  const lines = useSignal<LogLine[]>([]);
  const text = useSignal('');
  const search = useSignal(''); // follows text once the user stops typing
  const list = useRef<HTMLOListElement>(null);
  const asked = search.value;
  useEffect(() => {
    const wait = setTimeout(() => (search.value = text.peek()), 300);
    return () => clearTimeout(wait);
  }, [text.value]);

  const shownFor = useRef<string | null>(null); // the search that lines are for
  usePoll(
    async stop => {
      const read = (query: Record<string, string>) => getLines<LogLine>(`runs/${id}/log?${new URLSearchParams(query)}`, stop);
      const extended = !asked && shownFor.current === '' ? extend(lines.peek(), await read({ last: String(tail) })) : undefined;
      const next = extended ?? (await read(asked ? { text: asked } : { last: String(most) }));
      if (stop.aborted) return;

      const end = !list.current || list.current.scrollHeight - list.current.scrollTop - list.current.clientHeight < 30;
      shownFor.current = asked;
      lines.value = next.slice(-most);
      if (end) requestAnimationFrame(() => list.current?.scrollTo(0, list.current.scrollHeight));
    },
    final ? 15000 : asked ? 5000 : 1000, // a search reads the whole log
    [id, asked, final],
  );

  if (!lines.value.length && !text.value && !shownFor.current) return null; // most runs say nothing
  const attempts = new Set(lines.value.map(l => l.attempt)).size > 1;
  return h(
    'section.panel.section',
    h(
      'div.panel-head',
      h('h2', t('Log')),
      h('span.small.faint.nowrap', zoneText(undefined, ms(lines.value.at(-1)?.time) || undefined)),
      !final && h('span.row.small.c-green', h('i.live'), t('live')),
      h('span.grow'),
      h('span.field', input(text, { type: 'search', 'aria-label': t('Search the log'), placeholder: t('Search the log') })),
      h('a.btn.tiny.quiet', { href: apiURL(`runs/${id}/log?as=text`), download: '' }, t('View full log')),
    ),
    h(
      'ol.log',
      { ref: list, tabindex: 0, 'aria-label': t('Log') },
      lines.value.map((l, i) => [
        attempts && l.attempt !== lines.value[i - 1]?.attempt && h('li.attempt', { key: `a${l.attempt}.${l.number}` }, `${t('Attempt')} ${l.attempt}`),
        h(
          'li',
          { key: keyOf(l), class: l.source === 'gap' || l.level === 'WARN' ? 'warn' : l.level === 'ERROR' || l.source === 'stderr' ? 'error' : '' },
          h('time', hms(ms(l.time)), h('span.hide-s', `.${String(Math.floor(ms(l.time) % 1000)).padStart(3, '0')}`)),
          h('span.lv', l.source === 'log' ? l.level : l.source === 'output' ? '' : l.source),
          h('span.msg', l.text),
        ),
      ]),
    ),
    !lines.value.length && h('p.muted', t('No matching lines.')),
  );
}
