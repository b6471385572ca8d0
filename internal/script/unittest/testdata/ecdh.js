// crypto.subtle of Node.js 26 has made the keys and the results.
const vectors = [
  {
    namedCurve: "P-256",
    pkcs8: "308187020100301306072a8648ce3d020106082a8648ce3d030107046d306b0201010420733364e2e8d7968a878b98ca48a4e7ffac7ddcf4f60736fe4869adb307bd19caa14403420004d54d1eebcbbdd57c1b1f48756f1e76e3fc0f5a67f3b205973115b7049fffed012e6d2cc96820381818df66a0553c46a0d5885c6f3d05257c6cc49a6b42900bc3",
    raw: "04129fcd56e94efad39757f155360fb5a40ccb18c2ea8eb5e26c1af7aa094c6e954735e8c2942c7d05e2dbbf9808845cbf2affd614527c249d1fa93977fc510928",
    secret: "7cad530edd3530e9b2a35bad5a50643271a8d8c53c55933df4d8100eded34af2",
    hkdf: "33fc9ae38c529a89b460f29093c3518e",
  },
  {
    namedCurve: "P-384",
    pkcs8: "3081b6020100301006072a8648ce3d020106052b8104002204819e30819b02010104302193b91800e898535883a37a237b0b0fa5b4470a4f36cec715014cef7b7deba75ecc1177e940dfc52fb73738a4b4e8d1a1640362000414c4bcd9ae53f174d45229a2d9c7fefd2c8422d2886c964e8a29c3d82e8050f18173a195243b6045d80a2721b5c93188fa7cc4d5834cea806ee260f47ad2309f5c50a17dfd2b790cb4b197aece4206f1035281faddec4f94c36a6947c7af22b9",
    raw: "0487c97b993edf42cf0f84ec71b0b1413570a7e0cd7554a9aeb10404410a1da39e9c59de33e7ef290b450284ee8a0583b1713480946239a13590c45a4d04c3a699a3a3e1433465f76356712a300e414b98fd95a99cf48915e4ea16d1cba055a48f",
    secret: "f6265ea9ece4122b74b5381afbbfb2620d38491e942f5f0ccb463856f31e59b2e93a1d9cf1ca9e289522be2d557b4bd5",
    hkdf: "271c607701ae0798c4b243e659444909",
  },
  {
    namedCurve: "P-521",
    pkcs8: "3081ee020100301006072a8648ce3d020106052b810400230481d63081d3020101044201be9806c5cc48098afa13f787c2d5006b4a35e74a0e3378a23e5da45289d35edf2b52be518614f8f2cdf40e5ca79f757fd6f35319fdcdaedb2283f9e63180479ff8a1818903818600040080e845339d75ed61349957ca3ecb7e3965888d452ffd986f1d9df5a4231b546e6830cfd536c6502f8813622d19ae4cc3c7136906212818669e3703026e2b6e1d9301ffa18e1f19bcca6f94681857b7f803bfae528615c1b241d155358729078f8e5af11c49ad9453f45165668b87c1b76ac4e9ea6c4f0693c9085d8d20cfeef5103eab",
    raw: "0401bc1dd185d45e49c0b91d81f839e71235068d26d8e614c5bd8d3c776901c592906c3e0e0ee75edc3cbde86ed3c73abccbe840acafac14fcc246a40b01afe62b845b019999798a35c1f81d41d89a6ba626ce6334eecbcbecc86bdfe4a9e3ba7b4b3ceee658265123e4296d2b8481edbd70c838a273a6921529e94eb425e04e5d08598c52",
    secret: "01ddadb7dc7acabfd41594f746593f6dab46f4680cd3d237a8a5a5033ebc2709dff6a8206559aed1c1cfde9f906426f7105ad1fc4221cbfab103bcbbb6f25ebcd56d",
    hkdf: "37ef5260e4ba47b2b557cbdda2bfd4ee",
  },
];

const { subtle } = crypto;
const usages = ["deriveBits", "deriveKey"];
const hex = (buffer) => new Uint8Array(buffer).toHex();
const failure = (promise) => promise.then(hex, (e) => e.name);
const publicKey = ({ raw, namedCurve }, name = "ECDH") => subtle.importKey("raw", Uint8Array.fromHex(raw), { name, namedCurve }, true, []);
const privateKey = ({ pkcs8, namedCurve }) => subtle.importKey("pkcs8", Uint8Array.fromHex(pkcs8), { name: "ECDH", namedCurve }, false, usages);

for (const v of vectors) {
  test(`${v.namedCurve} agrees with Node.js`, async () => {
    const [own, how] = [await privateKey(v), { name: "ECDH", public: await publicKey(v) }];
    expect(hex(await subtle.deriveBits(how, own, null))).toBe(v.secret);
    const aes = await subtle.deriveKey(how, own, { name: "AES-GCM", length: 128 }, true, ["encrypt"]);
    expect(hex(await subtle.exportKey("raw", aes))).toBe(v.secret.slice(0, 32));
    const hkdf = await subtle.deriveKey(how, own, "HKDF", false, ["deriveBits"]);
    const none = new Uint8Array();
    expect(hex(await subtle.deriveBits({ name: "HKDF", hash: "SHA-256", salt: none, info: none }, hkdf, 128))).toBe(v.hkdf);
    expect(await failure(subtle.deriveBits(how, own, 4 * v.secret.length + 8))).toBe("OperationError");
  });

  test(`a new key on ${v.namedCurve} agrees with its partner, after an export`, async () => {
    const curve = { name: "ECDH", namedCurve: v.namedCurve };
    const [a, b] = [await subtle.generateKey(curve, true, usages), await subtle.generateKey(curve, false, usages)];
    const imported = await subtle.importKey("jwk", await subtle.exportKey("jwk", a.publicKey), curve, true, []);
    const secret = hex(await subtle.deriveBits({ name: "ECDH", public: b.publicKey }, a.privateKey));
    expect(hex(await subtle.deriveBits({ name: "ECDH", public: imported }, b.privateKey))).toBe(secret);
    expect(secret).toHaveLength(v.secret.length);
  });
}

test("a point beside the curve, and a key of another kind, are refused", async () => {
  const [v, other] = vectors;
  const own = await privateKey(v);
  expect(await failure(publicKey({ ...v, raw: v.raw.slice(0, -8) + "00000000" }))).toBe("DataError");
  for (const key of [await publicKey(other), await publicKey(v, "ECDSA"), own]) {
    expect(await failure(subtle.deriveBits({ name: "ECDH", public: key }, own, 256))).toBe("InvalidAccessError");
  }
  const [k256, p256] = [ccf.crypto.generateEcdsaKeyPair("secp256k1"), ccf.crypto.generateEcdsaKeyPair("secp256r1")];
  expect(() => ccf.keyAgreement.ecdh(p256.privateKey, k256.publicKey)).toThrow("both on one of the curves");
});

test("a node without ECDH says so", async () => {
  const how = { name: "ECDH", public: await publicKey(vectors[0]) };
  delete ccf.keyAgreement;
  expect(await failure(subtle.deriveBits(how, await privateKey(vectors[0]), 256))).toBe("NotSupportedError");
});
