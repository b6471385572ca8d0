export const encodeBase64 = {
  count: 100,
  input: (r) => [r.text(6, "abc\0ÿé \n€")],
  run: (text) => btoa(text),
};
