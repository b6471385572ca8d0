const key = (request) => ccf.strToBuf(request.params.id);

export function write(request) {
  ccf.kv["notes"].set(key(request), request.body.arrayBuffer());
  return {};
}

export function read(request) {
  return { body: ccf.bufToStr(ccf.kv["notes"].get(key(request))) };
}

export function past(request) {
  const { kv, receipt } = ccf.historicalState;
  return { body: `${ccf.bufToStr(kv["notes"].get(key(request)))} ${receipt.leaf_components.commit_evidence}` };
}
