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
    const { response, notJSON } = await watchingJSON(body, () => respond(web, { caller, request }));
    const content = await response?.arrayBuffer();
    if (notJSON && method !== "GET" && (!response || isUnhandled(response, content))) {
      return { statusCode: 400, body: { error: { code: "InvalidInput", message: `The request's body is not JSON: ${notJSON.message}.` } } };
    }
    if (!response) throw notJSON ?? new TypeError("the handler returned no Response");
    const fields = Object.fromEntries(response.headers);
    if (fields["set-cookie"]) fields["set-cookie"] = response.headers.getSetCookie();
    return { statusCode: response.status, headers: fields, body: content.byteLength ? content : undefined };
  };
  // synod app build compares these with app.json.
  return Object.defineProperty(endpoint, "fetchRoutes", { get: () => application.routes ?? null });
}

// watchingJSON returns the response, and the exception of JSON.parse if that has failed for the body. Frameworks
// call JSON.parse themselves, and hide what it throws. There is no response if nothing has caught that exception.
async function watchingJSON(body, respond) {
  const { parse } = JSON;
  let notJSON;
  JSON.parse = (text, reviver) => {
    try {
      return parse(text, reviver);
    } catch (e) {
      if (e instanceof SyntaxError && text === new TextDecoder().decode(body)) notJSON = e;
      throw e;
    }
  };
  try {
    return { response: await respond(), notJSON };
  } catch (e) {
    if (!notJSON || e !== notJSON) throw e;
    return { notJSON };
  } finally {
    JSON.parse = parse;
  }
}

const needlessEscape = /%(2[de]|3\d|[46][1-9a-f]|[57][\da]|5f|7e)/i; // of a letter, a digit, or one of -._~
const escaped = (path) => path.replace(/[^\w/%.~!$&'()*+,;=:@-]/gu, encodeURIComponent);

// isUnhandled recognises a framework's default response to an exception.
const isUnhandled = (response, content) => response.status === 500 && new TextDecoder().decode(content) === "Internal Server Error";
