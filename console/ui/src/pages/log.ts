import { useSignal } from '@preact/signals';
import { useEffect, useRef } from 'preact/hooks';
import { h } from '../h';
import { held } from '../live';
import { input } from '../parts';
import { api } from '../router';
import { hms, ms } from '../time';
import type { LogLine } from '../types';
import { t } from '../words';

const most = 1000; // lines on the page; the file has all

// Log is what a run has said, and what it says while one looks. The text is looked for by the server, in the whole log.
export function Log({ id, final }: { id: string; final: boolean }) {
  const lines = useSignal<LogLine[]>([]);
  const live = useSignal(true);
  const text = useSignal('');
  const list = useRef<HTMLOListElement>(null);
  const asked = text.value;
  const again = useSignal(0); // the run goes on after its end: somebody has retried it
  useEffect(() => {
    if (!final && !live.peek()) again.value++;
  }, [final]);

  useEffect(() => {
    let source: EventSource | undefined;
    let fresh: LogLine[] = [];
    let begun = false; // the lines on the screen are of this stream
    let over = false;
    let timer = 0;

    // Many lines may come at once, and each drawing costs as much as one.
    const show = () => {
      timer = 0;
      if (held.peek()) return plan();
      const end = !list.current || list.current.scrollHeight - list.current.scrollTop - list.current.clientHeight < 30;
      lines.value = [...(begun ? lines.peek() : []), ...fresh].slice(-most);
      begun = true;
      fresh = [];
      if (end) requestAnimationFrame(() => list.current?.scrollTo(0, list.current.scrollHeight));
    };
    const plan = () => {
      timer ||= window.setTimeout(show, 100);
    };

    // A hidden tab closes its stream. When it is seen again, the log is read anew.
    const open = () => {
      timer = 0;
      source?.close();
      if (document.hidden || over) return;
      const query = new URLSearchParams({ as: 'events', ...(asked ? { text: asked } : { last: String(most) }) });
      source = new EventSource(`${api}runs/${id}/log?${query}`);
      source.onopen = () => {
        live.value = true;
        begun = false;
        fresh = [];
        plan();
      };
      source.onerror = () => {
        if (source?.readyState === EventSource.CLOSED) timer ||= window.setTimeout(open, 15000); // it was refused, for now
      };
      source.addEventListener('line', ev => {
        fresh.push(JSON.parse((ev as MessageEvent<string>).data));
        plan();
      });
      source.addEventListener('end', () => {
        over = true;
        live.value = false;
        source?.close();
      });
    };
    const wait = setTimeout(open, asked ? 300 : 0); // until the text is written
    document.addEventListener('visibilitychange', open);
    return () => {
      clearTimeout(wait);
      clearTimeout(timer);
      document.removeEventListener('visibilitychange', open);
      source?.close();
    };
  }, [id, asked, again.value]);

  if (!lines.value.length && !asked) return null; // most runs say nothing
  const attempts = new Set(lines.value.map(l => l.attempt)).size > 1;
  return h(
    'section.panel.section',
    h(
      'div.panel-head',
      h('h2', t('Log')),
      live.value && h('span.row.small.c-green', h('i.live'), t('live')),
      h('span.grow'),
      h('span.field', input(text, { type: 'search', 'aria-label': t('Search the log'), placeholder: t('Search the log') })),
      h('a.btn.tiny.quiet', { href: `${api}runs/${id}/log?as=text`, download: '' }, t('View full log')),
    ),
    h(
      'ol.log',
      { ref: list, tabindex: 0, 'aria-label': t('Log') },
      lines.value.map((l, i) => [
        attempts && l.attempt !== lines.value[i - 1]?.attempt && h('li.attempt', { key: `a${l.attempt}.${l.number}` }, `${t('Attempt')} ${l.attempt}`),
        h(
          'li',
          { key: `${l.attempt}.${l.number}.${l.source}`, class: l.source === 'gap' || l.level === 'WARN' ? 'warn' : l.level === 'ERROR' || l.source === 'stderr' ? 'error' : '' },
          h('time', hms(ms(l.time)), h('span.hide-s', `.${String(Math.floor(ms(l.time) % 1000)).padStart(3, '0')}`)),
          h('span.lv', l.source === 'log' ? l.level : l.source === 'output' ? '' : l.source),
          h('span.msg', l.text),
        ),
      ]),
    ),
    !lines.value.length && h('p.muted', t('No matching lines.')),
  );
}
