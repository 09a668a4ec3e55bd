import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';

export const typingPauseMs = 200;

// useSettled returns text as of the last pause in typing, so that not every key causes a request.
export function useSettled(text: string): string {
  const settled = useSignal(text);
  useEffect(() => {
    const timer = setTimeout(() => {
      settled.value = text;
    }, typingPauseMs);
    return () => clearTimeout(timer);
  }, [text]);
  return settled.value;
}
