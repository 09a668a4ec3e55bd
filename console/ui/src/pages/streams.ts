import { useSignal } from '@preact/signals';
import { useEffect, useLayoutEffect, useRef } from 'preact/hooks';
import { h, type Kids } from '../h';
import { held, useData } from '../live';
import { api, asOf } from '../router';
import type { RunStream, RunStreamItem, RunStreamList } from '../types';
import { t, tn } from '../words';

const maxItems = 5000; // on the page; the download has all
const redrawMillis = 100;
const reconnectMillis = 15000;

// Streams shows the items that a run and its steps append. It follows one stream at a
// time, because a browser allows few connections per host.
export function Streams({ id, final }: { id: string; final: boolean }): Kids {
  const list = useData<RunStreamList>(asOf() ? null : `runs/${id}/streams`, `run:${id}`, final ? 60000 : 2000);
  const chosen = useSignal('');
  const streams = list.value?.streams ?? [];
  const stream = streams.find(s => s.name === chosen.value) ?? streams[0];
  if (!stream) return null;

  const url = `${api}runs/${id}/streams/${encodeURIComponent(stream.name)}`;
  const choose = (event: Event): void => {
    chosen.value = (event.target as HTMLSelectElement).value;
  };
  return h(
    'section.panel.section',
    h(
      'div.panel-head',
      h('h2', t('Stream')),
      streams.length === 1
        ? h('span.id.break', stream.name)
        : h('select.field', { 'aria-label': t('Stream'), value: stream.name, onchange: choose }, streams.map(s => h('option', { key: s.name, value: s.name }, s.name))),
      !final && h('span.row.small.c-green', h('i.live'), t('live')),
      h('span.grow'),
      h('a.btn.tiny.quiet', { href: url, download: `${stream.name}.jsonl` }, t('Download all items')),
    ),
    h(Items, { key: stream.name, url, stream, final }),
  );
}

function Items({ url, stream, final }: { url: string; stream: RunStream; final: boolean }): Kids {
  const items = useItems(url, Math.max(stream.items - maxItems, 0), final);
  const list = useRef<HTMLOListElement>(null);
  const atEnd = useRef(true);
  useLayoutEffect(() => {
    if (atEnd.current) list.current?.scrollTo(0, list.current.scrollHeight);
  }, [items]);
  const noteScroll = (): void => {
    const box = list.current;
    atEnd.current = !box || box.scrollHeight - box.scrollTop - box.clientHeight < 30;
  };

  const omitted = items[0]?.offset ?? 0;
  return h(
    'ol.log.stream',
    { ref: list, tabindex: 0, 'aria-label': stream.name, onscroll: noteScroll },
    omitted > 0 && h('li.at', tn('{n} earlier item is not shown.', '{n} earlier items are not shown.', omitted)),
    groupBySource(items).map(({ first, text }) => [
      h('li.attempt', { key: `source ${first.offset}` }, first.step && `${first.step} · `, `${t('Attempt')} ${first.attempt}`),
      h('li.msg', { key: first.offset }, first.value === undefined ? h('span.muted', t('You do not have permission to view this.')) : text),
    ]),
  );
}

// useItems returns the latest items of a stream, from offset start on. It continues after
// the stream's end if the run is retried.
function useItems(url: string, start: number, final: boolean): RunStreamItem[] {
  const items = useSignal<RunStreamItem[]>([]);
  const received = useRef<RunStreamItem[]>([]);
  const next = useRef(start);

  useEffect(() => {
    let source: EventSource | undefined;
    let redraw = 0;
    let reconnect = 0;

    const show = (): void => {
      received.current = received.current.slice(-maxItems);
      redraw = held.peek() ? window.setTimeout(show, redrawMillis) : 0;
      if (!redraw) items.value = [...received.current];
    };
    const open = (): void => {
      source?.close();
      if (document.hidden) return;
      source = new EventSource(`${url}?as=events&offset=${next.current}`);
      source.addEventListener('item', event => {
        const item = JSON.parse((event as MessageEvent<string>).data) as RunStreamItem;
        received.current.push(item);
        next.current = item.offset + 1;
        redraw ||= window.setTimeout(show, redrawMillis);
      });
      source.addEventListener('end', () => source?.close());
      source.onerror = () => {
        if (source?.readyState === EventSource.CLOSED) reconnect = window.setTimeout(open, reconnectMillis);
      };
    };

    show();
    open();
    document.addEventListener('visibilitychange', open);
    return () => {
      clearTimeout(redraw);
      clearTimeout(reconnect);
      document.removeEventListener('visibilitychange', open);
      source?.close();
    };
  }, [url, final, items]);
  return items.value;
}

interface Group {
  first: RunStreamItem;
  text: string;
}

// groupBySource collects the items of each attempt of a step, so that parallel steps do
// not interleave. Strings, such as tokens, are joined; other values get a line each.
function groupBySource(items: RunStreamItem[]): Group[] {
  const groups: Group[] = [];
  const latest = new Map<string, Group>();
  for (const item of items) {
    const source = `${item.run} ${item.attempt} ${item.step ?? ''}`;
    let group = latest.get(source);
    if (!group || (!item.step && group !== groups.at(-1))) {
      group = { first: item, text: '' };
      groups.push(group);
      latest.set(source, group);
    }
    group.text += typeof item.value === 'string' ? item.value : `${JSON.stringify(item.value)}\n`;
  }
  return groups;
}
