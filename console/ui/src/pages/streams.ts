import { useSignal } from '@preact/signals';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { getLines } from '../api';
import { h, type Kids } from '../h';
import { useData, usePoll } from '../live';
import { apiURL, asOf } from '../router';
import type { RunStream, RunStreamItem, RunStreamList } from '../types';
import { t, tn } from '../words';

const maxItems = 5000; // on the page; the download has all
const pollMillis = 300;

// Streams shows the items that a run and its steps append, one stream at a time.
export function Streams({ id, final }: { id: string; final: boolean }): Kids {
  const list = useData<RunStreamList>(asOf() ? null : `runs/${id}/streams`, `run:${id}`, final ? 60000 : 2000);
  const chosen = useSignal('');
  const streams = list.value?.streams ?? [];
  const stream = streams.find(s => s.name === chosen.value) ?? streams[0];
  if (!stream) return null;

  const path = `runs/${id}/streams/${encodeURIComponent(stream.name)}`;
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
      h('a.btn.tiny.quiet', { href: apiURL(path), download: `${stream.name}.jsonl` }, t('Download all items')),
    ),
    h(Items, { key: stream.name, path, stream, final }),
  );
}

function Items({ path, stream, final }: { path: string; stream: RunStream; final: boolean }): Kids {
  const items = useItems(path, Math.max(stream.items - maxItems, 0), final);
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

// useItems returns the latest items of a stream, from offset start on.
function useItems(path: string, start: number, final: boolean): RunStreamItem[] {
  const items = useSignal<RunStreamItem[]>([]);
  const poll = async (stop: AbortSignal): Promise<void> => {
    const last = items.peek().at(-1);
    const fresh = await getLines<RunStreamItem>(`${path}?offset=${last ? last.offset + 1 : start}`, stop);
    if (fresh.length > 0 && !stop.aborted) items.value = [...items.peek(), ...fresh].slice(-maxItems);
  };
  usePoll(poll, final ? 15000 : pollMillis, [path, final]);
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
