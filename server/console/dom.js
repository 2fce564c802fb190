// Builds and updates elements. Data enters the page only as text, and elements that have not
// changed are left alone, so that a refresh keeps the focus and the selection.

// Code that is still running finds its elements even after the body has been taken off the page.
const originalBody = document.body;

/**
 * Returns an element of index.html.
 * @template {HTMLElement} [T=HTMLElement]
 * @param {string} id
 * @param {new () => T} [type]
 */
export function byId(id, type) {
  const found = originalBody.querySelector(`#${id}`);
  if (!(found instanceof (type ?? HTMLElement))) throw new Error(`index.html lacks #${id}`);
  return /** @type {T} */ (found);
}

/**
 * @param {string} tag
 * @param {Record<string, string>} [attributes]
 * @param {...(Node | string)} children
 */
export function element(tag, attributes = {}, ...children) {
  const made = ['svg', 'g', 'path'].includes(tag)
    ? document.createElementNS('http://www.w3.org/2000/svg', tag)
    : document.createElement(tag);
  for (const [name, value] of Object.entries(attributes)) setAttribute(made, name, value);
  made.append(...children);
  return made;
}

/** @param {Element} target @param {string} name @param {string} value */
function setAttribute(target, name, value) {
  // The content security policy allows styles only through the CSS object model.
  if (name === 'style') /** @type {HTMLElement} */ (target).style.cssText = value;
  else target.setAttribute(name, value);
}

/** @param {Node} target @param {string} text */
export function setText(target, text) {
  if (target.textContent !== text) target.textContent = text;
}

/**
 * Makes the children of `parent` equal to `wanted`. Children are matched by their attribute
 * data-id, or without one by their position and tag.
 * @param {Element} parent
 * @param {Node[]} wanted
 */
export function setChildren(parent, wanted) {
  /** @param {Node} node @param {number} position */
  const idOf = (node, position) =>
    (node instanceof Element && node.getAttribute('data-id')) || `${position} ${node.nodeName}`;
  const ids = new Set(wanted.map(idOf));
  const present = new Map([...parent.childNodes].map((node, at) => [idOf(node, at), node]));
  for (const [id, node] of present) if (!ids.has(id)) node.remove();
  let next = parent.firstChild;
  for (const [position, model] of wanted.entries()) {
    const kept = present.get(idOf(model, position));
    if (kept && !kept.isEqualNode(model)) update(kept, model);
    if (kept && kept === next) next = kept.nextSibling;
    else parent.insertBefore(kept ?? model, next);
  }
}

/** @param {Node} node @param {Node} model */
function update(node, model) {
  if (!(node instanceof Element && model instanceof Element)) {
    node.nodeValue = model.nodeValue;
    return;
  }
  for (const name of node.getAttributeNames()) {
    if (!model.hasAttribute(name)) node.removeAttribute(name);
  }
  for (const { name, value } of model.attributes) {
    if (node.getAttribute(name) !== value) setAttribute(node, name, value);
  }
  setChildren(node, [...model.childNodes]);
}

/**
 * Returns an entry of a description list.
 * @param {string} name @param {string} text @param {Record<string, string>} [attributes]
 */
export function pair(name, text, attributes) {
  return element('div', attributes, element('dt', {}, name), element('dd', {}, text));
}

/** Returns a cell with a bar and a percentage. @param {number} part @param {number} whole */
export function shareCell(part, whole) {
  const percent = `${Math.round(100 * part / Math.max(whole, 1))}%`;
  return element('td', {}, element('div', { class: 'share' },
    element('div', { class: 'bar', 'data-tone': 'accent', style: `--filled: ${percent}` }),
    percent));
}

/** Lets screen readers say `text`. @param {string} text */
export function announce(text) {
  byId('announcement').textContent = text;
}

/** @param {unknown} error */
export function messageOf(error) {
  return error instanceof Error ? error.message : String(error);
}

/**
 * Runs an action of a form, unless one is running, and shows its error in the form's alert.
 * @param {HTMLElement} form @param {() => Promise<void>} action
 */
export async function attempt(form, action) {
  if (form.ariaBusy === 'true') return;
  const alert = /** @type {Element} */ (form.querySelector('[role=alert]'));
  setText(alert, '');
  form.ariaBusy = 'true';
  const problem = await action().then(() => '', messageOf);
  form.ariaBusy = 'false';
  setText(alert, problem);
}

/** @param {HTMLElement} form @param {() => Promise<void>} action */
export function onSubmit(form, action) {
  form.onsubmit = (event) => {
    event.preventDefault();
    attempt(form, action);
  };
}
