//go:build e2e

package packages

import (
	"encoding/json"
	"fmt"
	"testing"

	"synod/e2e/harness"
	"synod/internal/lab/testkit"
)

const (
	// subtleWork is a program that repeats one call. Its verbs are the key's algorithm, the count and the call.
	subtleWork = `const { subtle } = crypto;
export default async () => {
  const [algorithm, data, salt] = [%s, new Uint8Array(1024), new Uint8Array(16)];
  const usage = { PBKDF2: "deriveBits", HMAC: "sign" }[algorithm.name] ?? "encrypt";
  const key = await subtle.importKey("raw", new Uint8Array(32), algorithm, false, [usage]);
  let result;
  for (let i = 0; i < %d; i++) result = await %s;
  return [...new Uint8Array(result)];
};`

	// cpuOnNodeJS prints the microseconds of CPU for the second run of a program, and its result.
	cpuOnNodeJS = `const { run } = await import("./src/app.js");
await run();
const before = process.cpuUsage();
const { body } = await run();
const { user, system } = process.cpuUsage(before);
console.log(JSON.stringify({ micros: user + system, body }));`
)

// BenchmarkSubtle compares the CPU time of crypto.subtle on a node and on Node.js. They take turns, so that both
// meet the same load of the machine.
func BenchmarkSubtle(b *testing.B) {
	s := start(b)
	for _, c := range []struct {
		name, algorithm string
		calls           int
		call            string
	}{
		{"PBKDF2-600000", `{ name: "PBKDF2", hash: "SHA-256" }`, 1, `subtle.deriveBits({ ...algorithm, salt, iterations: 600000 }, key, 256)`},
		{"HMAC-1KiB", `{ name: "HMAC", hash: "SHA-256" }`, 2000, `subtle.sign("HMAC", key, data)`},
		{"AES-GCM-1KiB", `{ name: "AES-GCM" }`, 2000, `subtle.encrypt({ ...algorithm, iv: salt.subarray(4) }, key, data)`},
	} {
		b.Run(c.name, func(b *testing.B) {
			files := program("f.js", fmt.Sprintf(subtleWork, c.algorithm, c.calls, c.call))
			s.mustDeploy(b, files)
			s.compareWithNodeJS(b, application(b, files), c.calls)
		})
	}
}

func (s *service) compareWithNodeJS(b *testing.B, dir string, calls int) {
	b.Helper()
	s.call(b, "GET", "/app/run", "") // loads the module
	var ours, theirs float64
	for b.Loop() {
		stdout, stderr, code := harness.In(dir).Try(b, "node", "--input-type=module", "-e", cpuOnNodeJS)
		if code != 0 {
			b.Fatalf("on Node.js: exit code %d\n%s", code, stderr)
		}
		var onNodeJS struct {
			Micros float64
			Body   string
		}
		testkit.NoError(b, json.Unmarshal([]byte(stdout), &onNodeJS))
		theirs += onNodeJS.Micros
		before := s.cpuSeconds(b)
		s.responds(b, onNodeJS.Body)
		ours += 1e6 * (s.cpuSeconds(b) - before)
	}
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(ours/float64(b.N*calls), "synod-µs/op")
	b.ReportMetric(theirs/float64(b.N*calls), "nodejs-µs/op")
	b.ReportMetric(ours/theirs, "times")
}
