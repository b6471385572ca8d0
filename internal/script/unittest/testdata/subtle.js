// crypto.subtle on this node, and on one that lacks ccf.symmetric.
const { subtle } = crypto;
const ofNode = ccf.symmetric;

async function having(symmetric, run) {
  ccf.symmetric = symmetric;
  try {
    const result = await run();
    return result instanceof ArrayBuffer ? `returns ${new Uint8Array(result)}` : `returns ${result}`;
  } catch (e) {
    return `throws ${e.name}`;
  } finally {
    ccf.symmetric = ofNode;
  }
}

let seed = 58;
const below = (n) => (seed = (seed * 48271) % 2147483647) % n;
const pick = (...choices) => choices[below(choices.length)];
const bytes = (...lengths) => Uint8Array.from({ length: pick(...lengths) }, () => below(256));
const anyBytes = () => bytes(0, 1, 15, 16, 17, 55, 64, 65, 129);
const mostly = (good, ...bad) => (below(6) ? good : pick(...bad));
const anyHash = () => mostly(pick("SHA-1", "SHA-256", "sha-384", { name: "SHA-512" }), "MD5");
const anyBits = () => mostly(pick(8, 128, 160, 520), 0, -0, -8, 7, null, undefined, "64", NaN, 2 ** 31);
const secret = (raw, algorithm, ...usages) => subtle.importKey("raw", raw, algorithm, false, usages);

// damage returns a function that leaves bytes as they are, changes one bit, or cuts them.
function damage() {
  const [how, at] = [pick("keep", "keep", "flip", "cut"), below(1000)];
  return (buffer) => {
    const all = new Uint8Array(buffer);
    if (how === "flip") all[at % all.length] ^= 1;
    return how === "cut" ? all.subarray(0, at % all.length) : all;
  };
}

function anyCipher() {
  const name = pick("AES-GCM", "AES-CBC");
  const iv = mostly(name === "AES-GCM" ? bytes(8, 12, 12, 16, 200) : bytes(16), bytes(0, 7, 15, 17), undefined);
  const how = { name, iv, additionalData: mostly(pick(anyBytes(), undefined), "text"), tagLength: mostly(undefined, 96, 128) };
  const raw = bytes(16, 24, 32);
  return [how, () => secret(raw, name, "encrypt", "decrypt")];
}

function anyWrapping() {
  const [raw, inner] = [bytes(16, 24, 32), bytes(8, 16, 17, 24, 64, 400)];
  const how = { name: "HMAC", hash: "SHA-1" };
  const key = () => secret(raw, "AES-KW", "wrapKey", "unwrapKey");
  const wrap = async () => subtle.wrapKey("raw", await subtle.importKey("raw", inner, how, true, ["sign"]), await key(), "AES-KW");
  return [wrap, async (wrapped) => subtle.unwrapKey("raw", wrapped, await key(), "AES-KW", how, true, ["sign"])];
}

// Each case draws its input, and returns the call. Its name begins with the function of ccf.symmetric that it must reach.
const cases = {
  digest() {
    const [hash, data] = [anyHash(), mostly(anyBytes().subarray(1), "text")];
    return () => subtle.digest(hash, data);
  },
  hmac() {
    const [hash, raw, data] = [anyHash(), anyBytes(), anyBytes()];
    return async () => subtle.sign("HMAC", await secret(raw, { name: "HMAC", hash }, "sign"), data);
  },
  verifyHmac() {
    const [hash, raw, data, change] = [anyHash(), anyBytes(), anyBytes(), damage()];
    return async () => {
      const key = await secret(raw, { name: "HMAC", hash }, "sign", "verify");
      return subtle.verify("HMAC", key, change(await subtle.sign("HMAC", key, data)), data);
    };
  },
  hkdf() {
    const [how, raw, bits] = [{ name: "HKDF", hash: anyHash(), salt: anyBytes(), info: mostly(anyBytes(), undefined) }, anyBytes(), anyBits()];
    return async () => subtle.deriveBits(how, await secret(raw, "HKDF", "deriveBits"), bits);
  },
  pbkdf2() {
    const iterations = mostly(pick(1, 2, 3), 0, -1, 1.5, "2", undefined, 2 ** 32, Infinity);
    const [how, raw, bits] = [{ name: "PBKDF2", hash: anyHash(), salt: anyBytes(), iterations }, anyBytes(), anyBits()];
    return async () => subtle.deriveBits(how, await secret(raw, "PBKDF2", "deriveBits"), bits);
  },
  encrypt() {
    const [[how, key], data] = [anyCipher(), anyBytes()];
    return async () => subtle.encrypt(how, await key(), data);
  },
  decrypt() {
    const [[how, key], data, change] = [anyCipher(), anyBytes(), damage()];
    return async () => subtle.decrypt(how, await key(), change(await subtle.encrypt(how, await key(), data)));
  },
  "encrypt in wrapKey": () => anyWrapping()[0],
  "decrypt in unwrapKey"() {
    const [[wrap, unwrap], change] = [anyWrapping(), damage()];
    return async () => subtle.exportKey("raw", await unwrap(change(await wrap())));
  },
};

// Several tests share the inputs of a case, so that each stays far below the time limit.
for (const [name, draw] of Object.entries(cases)) {
  for (let part = 1; part <= 4; part++) {
    test(`${name}, part ${part}`, async () => {
      seed = 1000 * part + name.length;
      const refusing = {
        ...ofNode,
        [name.split(" ")[0]]() {
          throw new DOMException("the node was asked", "Reached");
        },
      };
      let results = 0;
      for (let i = 0; i < 16; i++) {
        const run = draw();
        const outcome = await having(ofNode, run);
        expect(await having(undefined, run), `input ${i} in JavaScript`).toBe(outcome);
        if (!outcome.startsWith("returns")) continue;
        results++;
        // The result is the node's own, and JavaScript does not step in when the node refuses.
        expect(await having(refusing, run)).toBe("throws Reached");
      }
      expect(results).toBeGreaterThan(0);
    });
  }
}
