// The module synod:fetch. It makes an endpoint of what takes a Request and returns a Response.

// handler takes a function, or an object with the method fetch, such as an application of Hono.
// The second argument of that function is { caller, request }. Paths are those of app.json, without /app.
export function handler(application) {
  const respond = typeof application === "function" ? application : (...all) => application.fetch(...all);
  const endpoint = async (request) => {
    const { method, headers, caller } = request;
    const path = request.path.replace(/^\/app(?=\/)/, "");
    const body = request.body.arrayBuffer();
    const url = `https://${request.hostname ?? "localhost"}${path}${request.query && "?"}${request.query}`;
    // URL resolves dot segments and backslashes, and routers decode %61. The node does neither, so the
    // caller would reach a route with the policies of another.
    if (needlessEscape.test(path) || !URL.canParse(url) || escaped(new URL(url).pathname) !== escaped(path)) {
      return { statusCode: 400, body: { error: { code: "InvalidInput", message: "The host or the path is not in its normal form." } } };
    }
    const web = new Request(url, { method, headers, body: body.byteLength && !["GET", "HEAD"].includes(method) ? body : null });
    const response = await respond(web, { caller, request });
    const content = await response.arrayBuffer();
    if (web.bodyUsed && isUnhandled(response, content) && /\bjson\b/i.test(headers["content-type"])) {
      request.body.json(); // if this throws, the node responds with 400
    }
    const fields = Object.fromEntries(response.headers);
    if (fields["set-cookie"]) fields["set-cookie"] = response.headers.getSetCookie();
    return { statusCode: response.status, headers: fields, body: content.byteLength ? content : undefined };
  };
  // synod app build compares these with app.json.
  return Object.defineProperty(endpoint, "fetchRoutes", { get: () => application.routes ?? null });
}

const needlessEscape = /%(2[de]|3\d|[46][1-9a-f]|[57][\da]|5f|7e)/i; // of a letter, a digit, or one of -._~
const escaped = (path) => path.replace(/[^\w/%.~!$&'()*+,;=:@-]/gu, encodeURIComponent);

// isUnhandled recognises a framework's default response to an exception.
const isUnhandled = (response, content) => response.status === 500 && new TextDecoder().decode(content) === "Internal Server Error";
