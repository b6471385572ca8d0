const { subtle } = globalThis.crypto;
const hashes = ["SHA-1", "SHA-256", "SHA-384", "SHA-512"];
const lengths = [0, 1, 15, 16, 17, 55, 64, 65, 129, 300];

const octets = (r, choices = lengths) => Array.from({ length: r.pick(choices) }, () => r.int(0, 255));
const bytes = (list) => Uint8Array.from(list);
const listed = (buffer) => [...new Uint8Array(buffer)];
const secret = (raw, algorithm, ...usages) => subtle.importKey("raw", bytes(raw), algorithm, false, usages);

// flipped changes one bit, unless at is negative.
function flipped(buffer, at) {
  const all = new Uint8Array(buffer.slice(0));
  if (at >= 0) all[at % all.length] ^= 1;
  return all;
}

export const digest = {
  count: 50,
  input: (r) => [r.pick(hashes), octets(r)],
  run: async (hash, data) => listed(await subtle.digest(hash, bytes(data))),
};

export const hmac = {
  count: 50,
  input: (r) => [r.pick(hashes), octets(r), octets(r), r.int(-64, 64)],
  async run(hash, raw, data, at) {
    const key = await secret(raw, { name: "HMAC", hash }, "sign", "verify");
    const mac = await subtle.sign("HMAC", key, bytes(data));
    return [listed(mac), await subtle.verify("HMAC", key, flipped(mac, at), bytes(data))];
  },
};

export const derive = {
  count: 100,
  input: (r) => [r.pick(["HKDF", "PBKDF2"]), r.pick(hashes), octets(r, lengths.slice(1)), octets(r), octets(r), r.pick([0, 1, 2, 1000]), r.pick([7, 8, 256, 1032])],
  async run(name, hash, raw, salt, info, iterations, bits) {
    const how = { name, hash, salt: bytes(salt), info: bytes(info), iterations };
    return listed(await subtle.deriveBits(how, await secret(raw, name, "deriveBits"), bits));
  },
};

export const encrypt = {
  count: 100,
  input: (r) => [r.pick(["AES-GCM", "AES-CBC"]), octets(r, [16, 24, 32, 32, 33]), octets(r, [0, 12, 16, 16, 16, 60]), octets(r), octets(r), r.int(-300, 300)],
  async run(name, raw, iv, more, data, at) {
    const [how, key] = [{ name, iv: bytes(iv), additionalData: bytes(more) }, await secret(raw, name, "encrypt", "decrypt")];
    const sealed = await subtle.encrypt(how, key, bytes(data));
    return [listed(sealed), await subtle.decrypt(how, key, flipped(sealed, at)).then(listed, (e) => e.name)];
  },
};

export const wrap = {
  count: 50,
  input: (r) => [octets(r, [16, 24, 32]), octets(r, [16, 17, 24, 64, 400]), r.int(-64, 64)],
  async run(raw, inner, at) {
    const [how, key] = [{ name: "HMAC", hash: "SHA-256" }, await secret(raw, "AES-KW", "wrapKey", "unwrapKey")];
    const wrapped = await subtle.wrapKey("raw", await subtle.importKey("raw", bytes(inner), how, true, ["sign"]), key, "AES-KW");
    const back = subtle.unwrapKey("raw", flipped(wrapped, at), key, "AES-KW", how, true, ["sign"]);
    return [listed(wrapped), await back.then((k) => subtle.exportKey("raw", k)).then(listed, (e) => e.name)];
  },
};
