#!/usr/bin/env bash
# Prints an HTML page that shows the screen of a tmux session with its colours.
#
#   docs/operate/top/terminal_page.sh SESSION [OPTIONS-OF-TMUX]
set -euo pipefail

cat <<'PAGE'
<meta charset="utf-8"><style>
body { margin: 8px; background: #18181c; color: #d8d8d8; font: 14px/18px "DejaVu Sans Mono" }
pre { margin: 0; font: inherit }
</style><pre></pre><script type="text/plain">
PAGE
tmux "${@:2}" capture-pane -e -p -t "$1"
cat <<'PAGE'
</script><script>
const colors = ['#18181c', '#e05c5c', '#50c868', '#dcb850', '#5090e0', '#b878d8', '#50c8d0', '#d8d8d8'];
let style = {};
const apply = { 0: () => style = {}, 1: () => style.bold = true, 2: () => style.dim = true,
  7: () => style.reverse = true, 22: () => style.bold = style.dim = false,
  27: () => style.reverse = false, 39: () => delete style.color, 49: () => delete style.back };
for (const i of colors.keys()) {
  apply[30 + i] = apply[90 + i] = () => style.color = colors[i];
  apply[40 + i] = () => style.back = colors[i];
}
const text = document.querySelector('script').textContent.slice(1);
for (const part of text.split('\x1b[')) {
  const codes = /^[0-9;]*m/.exec(part);
  if (codes) codes[0].slice(0, -1).split(';').forEach(code => apply[+code]?.());
  const span = document.createElement('span');
  span.textContent = (codes ? part.slice(codes[0].length) : part).replaceAll('\x0f', '');
  let [front, back] = [style.color ?? colors[7], style.back ?? colors[0]];
  if (style.dim) front = '#787878';
  if (style.reverse) [front, back] = [back, front];
  span.style = `color: ${front}; background: ${back}; font-weight: ${style.bold ? 'bold' : 'normal'}`;
  document.querySelector('pre').append(span);
}
</script>
PAGE
