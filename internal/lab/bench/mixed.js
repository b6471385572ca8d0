// The application of the section "mixed".
const text = ccf.strToBuf;
const accounts = ccf.kv["accounts"];
const values = ccf.kv["values"];
const rows = ccf.kv["rows"];

function balance(name) {
  const stored = accounts.get(text(name));
  return stored === undefined ? 1e9 : ccf.bufToJsonCompatible(stored);
}

export function transfer(request) {
  const { from, to } = request.body.json();
  accounts.set(text(from), ccf.jsonCompatibleToBuf(balance(from) - 1));
  accounts.set(text(to), ccf.jsonCompatibleToBuf(balance(to) + 1));
  return { body: true };
}

export function whoami(request) {
  return { body: { subject: request.caller.jwt.payload.sub } };
}

export function store(request) {
  values.set(text(request.query), request.body.arrayBuffer());
  return { body: true };
}

export function load(request) {
  return { body: values.get(text(request.query)) };
}

export function past() {
  return { body: { size: ccf.historicalState.kv["accounts"].size } };
}

export function fill() {
  for (let i = 0; i < 1000; i++) rows.set(text(String(i)), text(String(i).padStart(32, "0")));
  return { body: true };
}

export function sum() {
  let bytes = 0;
  for (let i = 0; i < 1000; i++) bytes += rows.get(text(String(i))).byteLength;
  return { body: { bytes } };
}
