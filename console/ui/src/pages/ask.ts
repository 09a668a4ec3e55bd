import { useSignal } from '@preact/signals';
import { useEffect, useRef } from 'preact/hooks';
import { parse, problemOf } from '../api';
import { h } from '../h';
import { useData } from '../live';
import { button, input, link, note, waiting } from '../parts';
import { complaint } from '../reasons';
import { api, to } from '../router';
import { can, has } from '../session';
import { displayError } from '../stored';
import { type Key, t, tx } from '../words';

type Step = { kind: 'text' | 'call' | 'result' | 'note' | 'answer'; text?: string; tool?: string; proposal?: string; doubts?: string[] };
type Turn = { question: string; answer: string };
type Asked = { question: string; steps: Step[] };

// stream asks the advisor's model, and tells each step to the answer as it comes.
async function stream(body: unknown, signal: AbortSignal, told: (step: Step) => void) {
  const answer = await fetch(`${api}advisor/ask`, {
    method: 'POST',
    headers: { Accept: 'text/event-stream', 'Content-Type': 'application/json' },
    body: JSON.stringify(body),
    signal,
  });
  if (!answer.ok || !answer.body) throw problemOf('POST', answer, await answer.text());
  const reader = answer.body.pipeThrough(new TextDecoderStream()).getReader();
  let rest = '';
  for (;;) {
    const { done, value } = await reader.read();
    if (done) return;
    const events = (rest + value).split('\n\n');
    rest = events.pop()!;
    for (const e of events) told(parse(e.slice('data: '.length)));
  }
}

// Ask is a conversation with the advisor's model. All that it says is text: a picture or an address in it could carry data away. Beside a run
// that has failed, the first question is why.
export function Ask({ about = '', failedRun = '' }: { about?: string; failedRun?: string }) {
  const text = useSignal('');
  const all = useSignal<Asked[]>([]);
  const busy = useSignal(false);
  const left = useRef(new AbortController());
  useEffect(() => () => left.current.abort(), []);

  const ask = async (question: string, body: Record<string, unknown>) => {
    const before: Turn[] = all.value.map(a => ({ question: a.question, answer: a.steps.at(-1)?.text ?? '' })).slice(-5);
    busy.value = true;
    text.value = '';
    all.value = [...all.value, { question, steps: [] }];
    const told = (step: Step) => {
      const last = all.value.at(-1)!;
      all.value = [...all.value.slice(0, -1), { ...last, steps: [...last.steps, step] }];
    };
    try {
      await stream({ ...body, before }, left.current.signal, told);
    } catch (err) {
      if (!left.current.signal.aborted) told({ kind: 'note', text: complaint(err) });
    }
    busy.value = false;
  };

  const send = (ev: Event) => {
    ev.preventDefault();
    const question = text.value.trim();
    if (question && !busy.value) ask(question, { text: about ? `${question} (${about})` : question });
  };
  const why = t('Why did it fail?');
  return h(
    'section.stack',
    all.value.map((a, i) => h('div.stack.tight', { key: i }, h('p', h('b', a.question)), answer(a.steps))),
    failedRun && !all.value.length && h('div.row', button(why, () => ask(why, { run: failedRun }), { kind: 'primary' })),
    h(
      'form.row',
      { onsubmit: send },
      input(text, { 'aria-label': t('Your question'), placeholder: t('Your question'), maxlength: 2000 }),
      h('button.btn', { type: 'submit', disabled: busy.value }, t('Ask')),
    ),
  );
}

// answer shows what the model looks at, until its answer takes the place of that.
function answer(steps: Step[]) {
  const last = steps.at(-1);
  const looked = steps.filter(s => s.kind === 'call').map(s => s.tool);
  const made = [...new Set(steps.map(s => s.proposal).filter(Boolean))];
  const done = last?.kind === 'answer';
  return h(
    'div.stack.tight',
    { 'aria-live': 'polite' },
    looked.length > 0 && h('p.small.faint', tx('Tools used: {tools}.', { tools: looked.join(', ') })),
    steps.filter(s => s.kind === 'note').map((s, i) => h('div', { key: i }, note('amber', 'warn', s.text))),
    done ? h('p.said', last.text) : h('p.said.muted', steps.filter(s => s.kind === 'text').map(s => s.text).join('') || (last?.kind !== 'note' && '…')),
    !!last?.doubts?.length && note('amber', 'warn', tx('Not confirmed by any tool result: {list}. The model may be wrong.', { list: last.doubts.join(', ') })),
    made.length > 0 && h('p', link(to('advisor'), t('View proposal'))),
  );
}

type Report = { text: string; facts?: { name: string; value: string }[]; model: boolean };

// Advice is what the advisor says about one thing, on the page of that thing. It is asked only if somebody wants to know.
export function Advice({ kind, id, why }: { kind: 'run' | 'schedule'; id: string; why?: boolean }) {
  const open = useSignal(false);
  const data = useData<Report>(open.value ? `advisor/analyze?${kind}=${encodeURIComponent(id)}` : null);
  if (!has('advisor')) return null;
  const r = data.value;
  const title: Key = 'Advisor analysis';
  return h(
    'section',
    h('h2.h3.gap-below', t(title)),
    !open.value && button(t('Ask the advisor'), () => { open.value = true; }),
    open.value && !r && waiting(data),
    r &&
      h(
        'div.stack',
        h('p', r.text),
        !!r.facts?.length && h('dl.facts', r.facts.flatMap(f => [h('dt', { key: f.name }, f.name), h('dd', { key: `${f.name}=` }, f.name.startsWith('attempt ') ? displayError(f.value) : f.value)])),
        r.model && can('read_input') && h(Ask, { about: `${kind} ${id}`, failedRun: why ? id : '' }),
      ),
  );
}
