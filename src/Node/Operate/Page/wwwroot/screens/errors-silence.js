// The button that puts a known error away, with a silence as the Alerts screen has them.
import { post, useAnswer } from '../api.js';
import { Act, href } from '../parts.js';
import { html, useEffect, useRef, useState } from '../preact.js';

const path = '/api/v1/alerts';
const days = 30;
const rightsEvery = 60; // seconds

/** @param {{ kind: import('./errors-model.js').Kind }} props */
export function SilenceButton({ kind }) {
  const [isSilenced, setSilenced] = useState(Boolean(kind.silence));
  const { data } = useAnswer(path, rightsEvery);
  const link = useRef();
  useEffect(() => {
    if (isSilenced && !kind.silence) link.current.focus(); // the link replaces the button that was pressed
  }, [isSilenced]);
  const silence = async () => {
    const labels = [`error_kind=${kind.id}`, `service=${kind.service}`, kind.tenant && `tenant=${kind.tenant}`];
    const matchers = labels.filter(Boolean).map(label => ['match', label]);
    await post(`${path}/silence?${new URLSearchParams([['for', `${days}d`], ...matchers])}`);
    setSilenced(true);
  };
  if (isSilenced) return html`<a class="button" ref=${link} href=${href('alerts')}>Silenced: see Alerts</a>`;
  return data && !data.is_read_only && data.role !== 'host' && html`
    <${Act} run=${silence}>Silence for ${days} days<//>`;
}
