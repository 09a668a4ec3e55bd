import { warnings } from './api';
import { type Kids, h } from './h';
import { sentence } from './reasons';
import { t } from './words';

/** Shows the warnings of the last write. Unlike a toast, they stay until dismissed. */
export function Warnings(): Kids {
  const dismiss = (): void => {
    warnings.value = [];
  };
  if (warnings.value.length === 0) return null;
  return h(
    'div.warnings',
    { role: 'alert' },
    warnings.value.map(w => h('p', { key: w.text }, sentence(w.text))),
    h('button.link', { type: 'button', onclick: dismiss }, t('Dismiss')),
  );
}
