const [measurement, hostData] = ["61".repeat(48), "62".repeat(32)];
const tcbVersions = { "00a00f11": ccf.tcbHexToPolicy("00a00f11", "db18000000000004") };
const policy = { snp: { measurements: [measurement], hostData: { [hostData]: "" }, tcbVersions } };

function verify(change, accepted = policy) {
  const report = ccf.jsonCompatibleToBuf({ measurement, hostData, reportData: "00".repeat(32), ...change });
  try {
    return ccf.attestation.verify({ format: "Simulated", report }, new ArrayBuffer(32), accepted);
  } catch (e) {
    return e;
  }
}

test("the result says what runs", () => {
  expect(verify({})).toMatchObject({ platform: "SNP", measurement, hostData, cpuid: "00a00f11", tcb: "db18000000000004" });
});

test("a refusal is an Error with the check and what was found", () => {
  const refusal = verify({ tcb: "db17000000000004" });
  expect(refusal).toBeInstanceOf(Error);
  expect([refusal.name, refusal.check, refusal.found.tcb]).toEqual(["EvidenceError", "TCB version", "db17000000000004"]);
  expect(refusal.message).toContain("snp is 23, the minimum for CPUID 00a00f11 is 24");
  expect(verify({ cpuid: "00a10f11" }).message).toContain("no minimum TCB version for CPUID 00a10f11");
  expect(verify({ debug: true }).found).toBeNull();
  expect(verify({ hostData: "62" }).check).toBe("report");
});

test("a wrong policy is no refusal", () => {
  expect(verify({}, { sev: {} })).toBeInstanceOf(TypeError);
});
