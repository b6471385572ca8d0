// What a node gives to scripts of an application. docs/reference/ccf-object.md is made
// from this file. The npm package @microsoft/ccf-app (synod app init --with-ccf-app) has
// types for the same objects, and helpers.

/** A table of the key-value store. Keys and values are bytes. */
interface KvMap {
  /** Whether the table has the key. */
  has(key: ArrayBuffer): boolean;
  /** Value of the key. */
  get(key: ArrayBuffer): ArrayBuffer | undefined;
  /** Seqno of the last committed write of the key. */
  getVersionOfPreviousWrite(key: ArrayBuffer): number | undefined;
  /** Writes a value. */
  set(key: ArrayBuffer, value: ArrayBuffer): KvMap;
  /** Deletes a key. */
  delete(key: ArrayBuffer): void;
  /** Deletes all keys. */
  clear(): void;
  /** Calls the function for each key. */
  forEach(callback: (value: ArrayBuffer, key: ArrayBuffer, table: KvMap) => void): void;
  /** Keys and values with `from <= key < to`, in the order of the keys' bytes, with the request's own writes. If it reaches the limit, keys beyond the last entry do not count as read. Not in CCF. */
  range(options: KvRange): [key: ArrayBuffer, value: ArrayBuffer][];
  /** Number of keys. */
  readonly size: number;
}

/** The options of `range`. Any other name is an error. */
interface KvRange {
  /** Lower bound, included. Without it, there is none. */
  from?: ArrayBuffer;
  /** Upper bound, not included. Without it, there is none. If it is empty or not above `from`, there are no entries. */
  to?: ArrayBuffer;
  /** Whether to begin with the highest key. The bounds keep their meaning. */
  reverse?: boolean;
  /** Maximum number of entries: a whole number, 0 or more. The entries must fit into the script's heap. */
  limit: number;
}

/** A transaction ID. */
interface TxId {
  readonly view: number;
  readonly seqno: number;
}

/** One earlier transaction. It has only what this transaction wrote, not the whole store. */
interface HistoricalState {
  /** ID of the transaction, `view.seqno`. */
  readonly transactionId: string;
  /** Receipt of the transaction. */
  readonly receipt: unknown;
  /** COSE receipt of the transaction; undefined for a signature transaction. Not in CCF. */
  readonly coseReceipt: ArrayBuffer | undefined;
  /** Keys that the transaction set, read-only. All others are absent, also those that had a value then. */
  readonly kv: Record<string, KvMap>;
}

/** Keys as PEM texts. */
interface KeyPair {
  readonly privateKey: string;
  readonly publicKey: string;
}

/** Parameters of a signature. EdDSA has no hash; saltLength is for RSA-PSS, in bytes. */
interface SignatureAlgorithm {
  name: "ECDSA" | "EdDSA" | "HMAC" | "RSA-PSS" | "RSASSA-PKCS1-v1_5";
  hash?: "SHA-256" | "SHA-384" | "SHA-512";
  saltLength?: number;
}

/** Parameters of key wrapping. aesKeySize, in bits, is for RSA-OAEP-AES-KWP. */
interface WrapAlgorithm {
  name: "RSA-OAEP" | "AES-KWP" | "RSA-OAEP-AES-KWP";
  aesKeySize?: number;
  label?: ArrayBuffer;
}

/** A hash function of `ccf.symmetric`: SHA-1, SHA-256, SHA-384 or SHA-512. */
type SymmetricHash = "SHA-1" | "SHA-256" | "SHA-384" | "SHA-512";

/** A mode of `ccf.symmetric`: AES-GCM with a tag of 16 bytes and an IV of 8 or more, AES-CBC with the padding of PKCS #7, or AES-KW for up to 16 MiB. */
type SymmetricMode = "AES-GCM" | "AES-CBC" | "AES-KW";

/** A JSON Web Key. */
type Jwk = Record<string, unknown>;

/** The global object `ccf`. */
declare const ccf: {
  /** Tables of the key-value store, by name. Names that begin with `public:` are not encrypted in the ledger. */
  readonly kv: Record<string, KvMap>;
  /** Encodes a text as UTF-8. */
  strToBuf(text: string): ArrayBuffer;
  /** Decodes UTF-8. */
  bufToStr(bytes: ArrayBuffer): string;
  /** Encodes a value as JSON. */
  jsonCompatibleToBuf(value: unknown): ArrayBuffer;
  /** Decodes JSON. */
  bufToJsonCompatible<T>(bytes: ArrayBuffer): T;
  /** ID of a member or user: SHA-256 of the certificate, in hexadecimal. */
  pemToId(certificate: string): string;
  /** Parts of an SEV-SNP TCB version, both arguments in hexadecimal. */
  tcbHexToPolicy(cpuid: string, tcb: string): unknown;
  /** No effect. Returns the argument. */
  enableUntrustedDateTime(enable: boolean): boolean;
  /** Whether the node logs status and duration of this call, as it does by default. Returns the previous setting. */
  enableMetricsLogging(enable: boolean): boolean;
  /** Writes and receipt of the transaction that the request names; only in endpoints of mode `historical`. */
  readonly historicalState?: HistoricalState;
  readonly historical: {
    /** States of a range of transactions, or null while the node fetches them: call again later. The handle is a number of your choice. */
    getStateRange(handle: number, startSeqno: number, endSeqno: number, secondsUntilExpiry: number): HistoricalState[] | null;
    /** Drops the states of a handle. Returns whether there were any. */
    dropCachedStates(handle: number): boolean;
  };
  readonly attestation: {
    /** Verifies the evidence of a confidential machine, which must bind reportData: 32 or 64 bytes. It throws an `EvidenceError` unless the policy accepts the machine. Not in CCF. */
    verify(evidence: Evidence, reportData: ArrayBuffer, policy: EvidencePolicy): Attested;
  };
  readonly keyAgreement: {
    /** Shared secret of two keys in PEM, on P-256, P-384 or P-521. `crypto.subtle` calls it. Not in CCF. */
    ecdh(privateKey: string, publicKey: string): ArrayBuffer;
  };
  readonly rpc: {
    /** The request's query as it was sent, without the question mark. */
    getRawQuery(): string;
    /** Keeps the response until what the handler has written or read is committed, whatever timing the caller or the host has chosen. Not in CCF. */
    holdUntilCommitted(): void;
    /** Whether writes are applied if the status of the response is an error. */
    setApplyWrites(apply: boolean): void;
    /** Adds a claim to the receipt of the transaction: a digest of 32 bytes. It is public, so hash private data with a random salt. */
    setClaimsDigest(digest: ArrayBuffer): void;
    /** Sets a header of the response when the transaction has its ID, which replaces `{txid}` in the value. No effect if writes are not applied. Not in CCF. */
    setFinalHeader(name: string, value: string): void;
  };
  /** The functions with which `synod:db` works on rows. Applications use that module instead. Not in CCF. */
  readonly rows1: unknown;
  readonly savepoint: {
    /** Begins a savepoint, inside at most 999 others. A request that ends inside one fails. Prefer `atomic` of `synod:db`. Not in CCF. */
    begin(): void;
    /** Ends the newest savepoint, and keeps or undoes all writes to `ccf.kv` since it began. */
    end(keep: boolean): void;
    /** Whether a promise job waits to run, whose writes would then count for the newest savepoint. */
    hasPendingJobs(): boolean;
  };
  readonly consensus: {
    /** Last committed transaction. */
    getLastCommittedTxId(): TxId;
    /** Status of a transaction. */
    getStatusForTxId(view: number, seqno: number): "Unknown" | "Pending" | "Committed" | "Invalid";
    /** View of a seqno. */
    getViewForSeqno(seqno: number): number | null;
  };
  readonly symmetric: {
    /** Digest of bytes. `crypto.subtle` calls the functions of `ccf.symmetric`, which is not in CCF. */
    digest(hash: SymmetricHash, data: ArrayBuffer): ArrayBuffer;
    /** HMAC of bytes. */
    hmac(hash: SymmetricHash, key: ArrayBuffer, data: ArrayBuffer): ArrayBuffer;
    /** Whether mac is the whole HMAC of the data. It compares in constant time. */
    verifyHmac(hash: SymmetricHash, key: ArrayBuffer, data: ArrayBuffer, mac: ArrayBuffer): boolean;
    /** Derives length bytes from a secret, with HKDF. */
    hkdf(hash: SymmetricHash, secret: ArrayBuffer, salt: ArrayBuffer, info: ArrayBuffer, length: number): ArrayBuffer;
    /** Derives length bytes from a password, with PBKDF2. */
    pbkdf2(hash: SymmetricHash, password: ArrayBuffer, salt: ArrayBuffer, iterations: number, length: number): ArrayBuffer;
    /** Encrypts with an AES key. additionalData must be empty except for AES-GCM, and iv must be empty for AES-KW. */
    encrypt(mode: SymmetricMode, key: ArrayBuffer, iv: ArrayBuffer, additionalData: ArrayBuffer, data: ArrayBuffer): ArrayBuffer;
    /** Decrypts a result of encrypt. AES-CBC does not notice every change of it. */
    decrypt(mode: SymmetricMode, key: ArrayBuffer, iv: ArrayBuffer, additionalData: ArrayBuffer, data: ArrayBuffer): ArrayBuffer;
  };
  readonly gov: {
    /** Throws an exception if the text is not a valid constitution. */
    validateConstitution(constitution: string): boolean;
  };
  readonly crypto: {
    /** Digest of bytes. */
    digest(algorithm: "SHA-256", data: ArrayBuffer): ArrayBuffer;
    /** Random AES key of 128, 192 or 256 bits. */
    generateAesKey(bits: number): ArrayBuffer;
    /** RSA keys. The exponent is 65537 by default. */
    generateRsaKeyPair(bits: number, exponent?: number): KeyPair;
    /** Keys for ECDSA. Use secp256k1 only if a protocol needs it: it does not sign in constant time. */
    generateEcdsaKeyPair(curve: "secp256r1" | "secp384r1" | "secp521r1" | "secp256k1"): KeyPair;
    /** Keys for EdDSA (curve25519) or key agreement (x25519). */
    generateEddsaKeyPair(curve: "curve25519" | "x25519"): KeyPair;
    /** Signs data with a private key, PEM. */
    sign(algorithm: SignatureAlgorithm, key: string, data: ArrayBuffer): ArrayBuffer;
    /** Verifies a signature with a public key or a certificate, PEM. Not for HMAC. */
    verifySignature(algorithm: SignatureAlgorithm, key: string, signature: ArrayBuffer, data: ArrayBuffer): boolean;
    /** Encrypts a key with another key: an RSA public key, PEM as bytes, or an AES key. */
    wrapKey(key: ArrayBuffer, wrappingKey: ArrayBuffer, algorithm: WrapAlgorithm): ArrayBuffer;
    /** Decrypts a wrapped key. */
    unwrapKey(key: ArrayBuffer, unwrappingKey: ArrayBuffer, algorithm: WrapAlgorithm): ArrayBuffer;
    /** Whether a text is PEM of one or more certificates. */
    isValidX509CertBundle(pem: string): boolean;
    /** Whether the first certificate of chain leads to a trusted certificate, through the others. */
    isValidX509CertChain(chain: string, trusted: string): boolean;
    /** Whether a text is PEM of one self-issued CA certificate. */
    isValidX509RootCACert(pem: string): boolean;
    /** Converts an EC public key to a JWK. */
    pubPemToJwk(pem: string, kid?: string): Jwk;
    /** Converts an EC private key to a JWK. */
    pemToJwk(pem: string, kid?: string): Jwk;
    /** Converts an RSA public key to a JWK. */
    pubRsaPemToJwk(pem: string, kid?: string): Jwk;
    /** Converts an RSA private key to a JWK. */
    rsaPemToJwk(pem: string, kid?: string): Jwk;
    /** Converts an EdDSA public key to a JWK. */
    pubEddsaPemToJwk(pem: string, kid?: string): Jwk;
    /** Converts an EdDSA private key to a JWK. */
    eddsaPemToJwk(pem: string, kid?: string): Jwk;
    /** Converts a JWK to an EC public key. */
    pubJwkToPem(jwk: Jwk): string;
    /** Converts a JWK to an EC private key. */
    jwkToPem(jwk: Jwk): string;
    /** Converts a JWK to an RSA public key. */
    pubRsaJwkToPem(jwk: Jwk): string;
    /** Converts a JWK to an RSA private key. */
    rsaJwkToPem(jwk: Jwk): string;
    /** Converts a JWK to an EdDSA public key. */
    pubEddsaJwkToPem(jwk: Jwk): string;
    /** Converts a JWK to an EdDSA private key. */
    eddsaJwkToPem(jwk: Jwk): string;
  };
};

/** What a confidential machine sends to prove which code it runs. */
interface Evidence {
  /** Only `synod app test` and the sandbox accept Simulated. */
  format: "SNP" | "TDX" | "Simulated";
  /** The report of SEV-SNP, the quote of TDX, or the JSON of a simulated machine. */
  report: ArrayBuffer;
  /** The certificates VCEK, ASK and ARK in PEM, or Intel's collateral as nodes present it. */
  endorsements?: ArrayBuffer;
  /** The signature of an endorser of the utility VM. */
  uvmEndorsements?: ArrayBuffer;
}

/** The parts of a join policy that say which machines are accepted. A missing part accepts none, and an unknown key is an error. */
interface EvidencePolicy {
  /** hostData has the digests as its keys. tcbVersions has a result of `ccf.tcbHexToPolicy` for each CPUID. */
  snp?: { measurements?: string[]; hostData: Record<string, string>; tcbVersions: Record<string, unknown>; chipIds?: string[]; platformFlags?: Record<string, boolean>; uvmEndorsements?: Record<string, Record<string, { svn: string }>> };
  /** A measurement is the SHA-384 of MRTD and the four RTMRs. */
  tdx?: { measurements: string[]; hostData: string[]; minimumTcbEvaluationDataNumber: number; gracePeriod?: { tcbDate: string; until: string } };
}

/** What the maker of a CPU has signed about a machine. */
interface Attested {
  platform: "SNP" | "TDX";
  /** 96 hexadecimal digits. */
  measurement: string;
  /** 64 hexadecimal digits. On TDX, the beginning of MRCONFIGID. */
  hostData: string;
  /** On SEV-SNP: the model of the CPU. */
  cpuid?: string;
  /** On SEV-SNP: the ID of the chip. */
  chip?: string;
  /** On SEV-SNP: the highest minimum that the firmware meets. */
  tcb?: string;
  /** On TDX: the tcbEvaluationDataNumber of Intel's collateral. */
  evaluation?: number;
}

/** The Error with which `ccf.attestation.verify` refuses evidence. */
interface EvidenceError {
  name: "EvidenceError";
  /** It has the check, and the value that was found. */
  message: string;
  /** The first check that has failed, such as "host data", "measurement", "TCB version" or "report data". */
  check: string;
  /** What runs, if the evidence is genuine but not accepted. */
  found: Attested | null;
}

/** The global object `snp_attestation`. */
declare const snp_attestation: {
  /** Verifies an SEV-SNP report, and returns its fields under the names that CCF gives them. */
  verifySnpAttestation(evidence: ArrayBuffer, endorsements: ArrayBuffer, uvmEndorsements?: ArrayBuffer, endorsedTcb?: string): { attestation: Record<"report_data" | "measurement" | "host_data", ArrayBuffer> & Record<string, unknown>; uvm_endorsements?: { did: string; feed: string; svn: string } };
};

/** The argument of an endpoint's function. */
interface EndpointRequest {
  /** HTTP method, in capital letters. */
  readonly method: string;
  /** Path without the query. */
  readonly path: string;
  /** Path and query. */
  readonly url: string;
  /** The endpoint's path as app.json has it, after the prefix, such as `/app/notes/{id}`. */
  readonly route: string;
  /** The header field Host, which the caller chooses. */
  readonly hostname: string | null;
  /** Query without the question mark. It is decoded, unless the endpoint's openapi object has "x-synod-raw-query": true. */
  readonly query: string;
  /** Header fields; names are in lower case. */
  readonly headers: Record<string, string>;
  /** Parameters in the path, such as id in `/notes/{id}`. They are not decoded: use `pathParams` of `endpoint` in `synod:db`. */
  readonly params: Record<string, string>;
  /** Body. */
  readonly body: { text(): string; json<T = unknown>(): T; arrayBuffer(): ArrayBuffer };
  /** Who calls. */
  readonly caller: EndpointCaller;
}

/** The caller of an endpoint. Its members depend on the policy. */
interface EndpointCaller {
  /** Authentication policy that accepted the caller. With `all_of`, it is an array of their names. */
  readonly policy: string;
  /** ID of a user or member. */
  readonly id?: string;
  /** Data that members have recorded for a user or member. */
  readonly data?: unknown;
  /** The caller's certificate, PEM. */
  readonly cert?: string;
  /** With the policy `jwt`: the issuer of the key that has verified the token, and the token's header and claims. With `all_of`, they are in `jwt.jwt`. */
  readonly jwt?: { readonly keyIssuer: string; readonly header: Record<string, unknown>; readonly payload: Record<string, unknown>; readonly jwt?: EndpointCaller["jwt"] };
  /** With the policy `user_cose_sign1`: the signed content. */
  readonly cose?: { readonly content: ArrayBuffer };
  /** With `all_of`: the caller by this policy. */
  readonly user_cert?: EndpointCaller;
  /** With `all_of`: the caller by this policy. */
  readonly member_cert?: EndpointCaller;
  /** With `all_of`: the caller by this policy. */
  readonly any_cert?: EndpointCaller;
  /** With `all_of`: the caller by this policy. */
  readonly user_cose_sign1?: EndpointCaller;
}

/** The result of an endpoint's function. */
interface EndpointResponse {
  /** HTTP status. */
  statusCode?: number;
  /** Header fields. Only set-cookie can have several values. */
  headers?: Record<string, string | string[]>;
  /** Body: a text, an ArrayBuffer, or a value that becomes JSON. */
  body?: unknown;
}
