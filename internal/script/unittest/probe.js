// The endpoint with which load.go loads one module of a bundle, and looks at its exports.
export async function probe(request) {
  const { module, functions } = request.body.json();
  const { kv } = ccf;
  const { stringify } = JSON;
  const found = { done: true, exports: {} };
  ccf.kv = new Proxy({}, { get: (_, name) => ((found.usedStore = true), kv[name]) });
  try {
    const exports = await import(module);
    for (const name of functions) {
      const f = exports[name];
      const routes = f?.fetchRoutes;
      found.exports[name] = {
        callable: typeof f === "function",
        fetch: routes !== undefined,
        routes: Array.isArray(routes) ? routes.map((r) => ({ method: String(r?.method), path: String(r?.path) })) : null,
      };
    }
  } catch (e) {
    found.reason = String(e) || "an empty value was thrown";
    found.trace = String(e?.stack ?? "");
  }
  return { body: stringify(found) };
}
