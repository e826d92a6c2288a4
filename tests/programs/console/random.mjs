// The same cases in each run.
let state = 1;

export const below = (end) => (state = (state * 48271) % 2147483647) % end;
export const oneOf = (choices) => choices[below(choices.length)];
export const someOf = (pieces, most) => Array.from({ length: 1 + below(most) }, () => oneOf(pieces)).join("");
