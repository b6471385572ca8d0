//go:build e2e

package packages

import "testing"

// Versions of Node.js differ on these, so the test states the results.
func TestFormsOfClientsThatAreNoBrowsers(t *testing.T) {
	t.Parallel()
	s := start(t)
	s.mustDeploy(t, program("f.js", `
		async function read(parameters) {
			const body = "preamble\r\n--b \r\nContent-Disposition: form-data; " + parameters + "\r\n\r\nx\r\n--b--\r\nepilogue";
			const [[name, value]] = await new Response(body, { headers: { "content-type": "multipart/form-data; boundary=b" } }).formData();
			return name + " " + (value.name ?? value);
		}
		export default () => Promise.all([
			"name=a", 'filename="f";name="a\\"b"', "name=a; filename=x; filename*=utf-8''%C3%A4", 'name="a"; name="b"', 'name="a', 'filename="f"',
		].map((parameters) => read(parameters).catch((e) => e.name)));`))
	const want = `["a x","a\"b f","a ä","TypeError","TypeError","TypeError"]`
	if got := s.call(t, "GET", "/app/run", ""); string(got.Body) != want {
		t.Errorf("got %d %s, want %s", got.Status, got.Body, want)
	}
}

func TestFormsAtTheirLimitsAndWithBadEncodings(t *testing.T) {
	t.Parallel()
	s := start(t)
	s.mustDeploy(t, program("f.js", `
		const part = (more, content = "") => "--b\r\nContent-Disposition: form-data; name=a" + more + "\r\n\r\n" + content + "\r\n";
		const base64 = "\r\nContent-Transfer-Encoding: base64";
		const read = (parts) => new Response(parts + "--b--", { headers: { "content-type": "multipart/form-data; boundary=b" } }).formData();
		export default () => Promise.all([
			part("").repeat(1001), part("a".repeat(8000)), part("a".repeat(8200)),
			part(base64, "YQ=="), part(base64, "!"), part("; filename*=none''f"),
		].map((parts) => read(parts).then((form) => [...form].length, (e) => e.name)));`))
	s.responds(t, `["TypeError",1,"TypeError",1,"TypeError","TypeError"]`)
}
