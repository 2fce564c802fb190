// The search takes a leading hyphen for "not", so the name of an option would find nothing.
document.addEventListener('input', ({ target }) => {
  if (!(target instanceof HTMLInputElement) || target.name !== 'query') return;
  const query = target.value.replace(/(^|\s)--(?=\w)/g, '$1');
  if (query !== target.value) target.value = query;
}, { capture: true });
