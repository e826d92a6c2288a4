// The reference implementation of the request `children`, for sorted keys.

function childrenOf(keys, prefix, separator) {
  const children = [];
  keys
    .filter((key) => key.startsWith(prefix))
    .forEach((key, before) => {
      const end = separator ? key.indexOf(separator, prefix.length) : -1;
      const name = key.slice(prefix.length, end < 0 ? undefined : end + separator.length);
      if (children.at(-1)?.item.name === name) children.at(-1).item.keys++;
      else children.push({ before, item: end < 0 ? { name } : { name, folder: true, keys: 1 } });
    });
  return children;
}

export function pageOf(keys, { prefix, separator, skip }, most) {
  const total = keys.filter((key) => key.startsWith(prefix)).length;
  const all = childrenOf(keys, prefix, separator);
  const rest = skip < total ? all.slice(all.findLastIndex(({ before }) => before <= skip)) : [];
  return { total, before: rest[0]?.before ?? total, items: rest.slice(0, most).map(({ item }) => item) };
}
