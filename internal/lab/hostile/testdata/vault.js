// Members store one private value. They can read it, and so can the guests and the readers in a table.
// The test puts the constant guests before this text.
const newest = ccf.strToBuf("newest");

export function write(request) {
  ccf.kv.values.set(newest, request.body.arrayBuffer());
  return { statusCode: 204 };
}

export function read({ caller }) {
  const id = ccf.pemToId(caller.cert);
  if (caller.policy !== "member_cert" && !guests.includes(id) && !ccf.kv["public:readers"].has(ccf.strToBuf(id))) {
    return { statusCode: 403 };
  }
  return { body: ccf.kv.values.get(newest) };
}
