// What a node offers, and the template's types must therefore know. Nothing runs this.
export async function offered(request: EndpointRequest) {
  const { caller } = request;
  return [
    [request.url, request.route, request.hostname],
    [caller.jwt?.payload.sub, caller.jwt?.keyIssuer, caller.cert, caller.cose?.content, caller.user_cert?.id],
    [Uint8Array.fromHex("00").toBase64({ alphabet: "base64url" }), Uint8Array.fromBase64("AA==").toHex()],
    [[1].at(-1), [1].toSorted(), "a".replaceAll("a", "b"), Object.groupBy([1], String), new Set([1]).union(new Set([2]))],
    [new Map<string, number>().getOrInsert("a", 1), Iterator.concat([1], [2]).chunks(2).toArray(), RegExp.escape(".")],
    [...new URLSearchParams(request.query), ...new Headers(request.headers)],
    await Array.fromAsync(new Blob(["a"]).stream()),
    clearImmediate(setImmediate(() => {})),
    snp_attestation.verifySnpAttestation(new ArrayBuffer(0), new ArrayBuffer(0)).attestation.measurement.byteLength,
  ];
}
