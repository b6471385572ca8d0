export function write(request) {
  ccf.kv["public:notes"].set(ccf.strToBuf("note"), ccf.strToBuf(request.query));
  return { body: request.caller.policy };
}

export const follow = () => ({});

export const toEvent = (_request, change) => ({ text: ccf.bufToStr(change.writes[0].value) });
