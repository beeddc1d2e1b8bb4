// Completes advice to change the configuration, on a node that has no file to edit.
import { useAnswer } from './api.js';
import { html } from './preact.js';
import { hasClusterToken } from './session.js';

const askEvery = 3600; // seconds

export function BuiltInHint() {
  // A cluster token may not open this route, and its holder looks at other nodes.
  const { data } = useAnswer(hasClusterToken() ? null : '/api/v1/configuration?built_in=true', askEvery);
  return data?.built_in && html`
    <div class="why built-in">This node has no configuration file. To change a setting, write one with
      ${' '}<code>${'weir config export > config.alloy'}</code>, and add <code>config.alloy --store.enabled</code> to
      ${' '}<code>weir run</code>. For Compose, <code>docs/compose.md</code> has the steps.</div>`;
}
