package migrate

import (
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"synod/internal/lab/fakeledger"
	"synod/internal/lab/testkit"
	"synod/internal/node/config"
	"synod/internal/verify/ledgercheck"
)

const releases = "../node/testdata/ccf-releases/"

// directory has the content of files by their paths.
type directory map[string]string

func read(t *testing.T, dir string) directory {
	t.Helper()
	f := directory{}
	testkit.NoError(t, fs.WalkDir(os.DirFS(dir), ".", func(path string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() {
			return err
		}
		b, err := os.ReadFile(filepath.Join(dir, path))
		f[path] = string(b)
		return err
	}))
	return f
}

func (f directory) remove(prefixes ...string) {
	for _, prefix := range prefixes {
		maps.DeleteFunc(f, func(path, _ string) bool { return strings.HasPrefix(path, prefix) })
	}
}

// migrate returns the plan and the new directory. The originals must stay as they are.
func (f directory) migrate(t *testing.T, o Options) (*Plan, string) {
	t.Helper()
	dir, out := t.TempDir(), filepath.Join(t.TempDir(), "moved")
	for path, content := range f {
		testkit.NoError(t, os.MkdirAll(filepath.Dir(filepath.Join(dir, path)), 0o700))
		testkit.NoError(t, os.WriteFile(filepath.Join(dir, path), []byte(content), 0o600))
	}
	p, err := Inspect(t.Context(), dir, o)
	testkit.NoError(t, err)
	if !p.Blocked() {
		testkit.NoError(t, p.Write(t.Context(), out))
	}
	if !maps.Equal(read(t, dir), f) {
		t.Error("the original files have changed")
	}
	return p, out
}

func wantFinding(t *testing.T, p *Plan, kind Kind, text string) {
	t.Helper()
	if p.Blocked() != (kind == Blocks) || !slices.ContainsFunc(p.Findings, func(f Finding) bool { return f.Kind == kind && strings.Contains(f.Text, text) }) {
		t.Errorf("want %s %q:\n%s", kind, text, p.Text())
	}
}

func TestEachMigrationObstacleIsReported(t *testing.T) {
	other := read(t, releases+"5")
	for name, x := range map[string]struct {
		release string
		change  func(directory)
		kind    Kind
		text    string
	}{
		"SGX":                 {"4", func(f directory) { f.remove("config") }, Operator, "requires AMD SEV-SNP"},
		"COSE-only":           {"7", func(directory) {}, Changes, "COSE-only mode ends"},
		"only Azure's share":  {"managed", func(directory) {}, Blocks, "Azure's operator does not count"},
		"an earlier identity": {"7", func(f directory) { f.remove("snapshots/snapshot_19", "ledger/ledger_1-") }, Works, "snapshot_8_9.committed is consistent, with the entries up to 4.23"},
		"a snapshot alone":    {"7", func(f directory) { f.remove("ledger") }, Operator, "nothing was committed after 4.19"},
		"a node that lags": {"7", func(f directory) {
			f["a/ledger_13"] = f["ledger/ledger_13-19.committed"]
			f.remove("ledger/ledger_20", "snapshots")
		}, Operator, "nothing was committed after 4.19"},
		"a gap before the snapshot": {"7", func(f directory) { f.remove("ledger/ledger_9-") }, Operator, "the data moves with the snapshot"},
		"a pruned file":             {"7", func(f directory) { f["ledger/ledger_1-8.pruned_8"] = "" }, Blocks, "pruned by retention"},
		"no certificate":            {"7", func(f directory) { f.remove("ledger", "service_cert") }, Blocks, "--service-cert"},
		"a missing file":            {"7", func(f directory) { f.remove("snapshots", "ledger/ledger_13") }, Blocks, "13 to 19"},
		"an old copy":               {"7", func(f directory) { f.remove("snapshots", "ledger/ledger_13", "ledger/ledger_20") }, Blocks, "does not end with the identity"},
		"a torn end":                {"6", func(f directory) { f["ledger/ledger_9"] = f["ledger/ledger_9"][:len(f["ledger/ledger_9"])-9] }, Operator, "11 to 11 will be dropped"},
		"a foreign snapshot":        {"6", func(f directory) { f["snapshots/snapshot_8_9.committed"] = other["snapshots/snapshot_8_9.committed"] }, Operator, "is left out"},
		"saved on Windows":          {"6", func(f directory) { f["config.json"] = "\ufeff" + strings.ReplaceAll(f["config.json"], "\n", "\r\n") }, Changes, "$.enclave.file"},
		"not JSON":                  {"6", func(f directory) { f["config.json"] += "," }, Blocks, "config.json"},
	} {
		t.Run(name, func(t *testing.T) {
			f := read(t, releases+x.release)
			x.change(f)
			p, _ := f.migrate(t, Options{})
			wantFinding(t, p, x.kind, x.text)
		})
	}
}

func TestSecondSignatureIsReported(t *testing.T) {
	dir := t.TempDir()
	testkit.NoError(t, os.CopyFS(dir, os.DirFS(releases+"7")))
	testkit.NoError(t, fakeledger.AddSecondSignature(filepath.Join(dir, "ledger")))
	p, _ := read(t, dir).migrate(t, Options{})
	wantFinding(t, p, Operator, "is not checked (keys: 0, signatures: 1")
}

func TestOnlyTheUsersKeyVerifiesAMigration(t *testing.T) {
	f := read(t, releases+"6")
	own, foreign := f["service_cert.pem"], read(t, releases+"5")["service_cert.pem"]
	for certificates, want := range map[string]bool{"": false, foreign: false, own: true, foreign + own: true} {
		var o Options
		if certificates != "" {
			o.ServiceCert = filepath.Join(t.TempDir(), "trusted.pem")
			if err := os.WriteFile(o.ServiceCert, []byte(certificates), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		p, _ := f.migrate(t, o)
		if strings.Contains(p.Text(), "verified") != want || (p.Trusted != nil) != want || p.Blocked() != (certificates == foreign) {
			t.Errorf("want verified: %v, got:\n%s", want, p.Text())
		}
	}
}

func TestLongestLedgerOfSeveralNodesIsTaken(t *testing.T) {
	f := read(t, releases+"6")
	tail := f["ledger/ledger_9"]
	f["a/ledger_9"], f["b/ledger_9"], f["ledger/ledger_9"] = tail[:len(tail)-9], tail, tail[:100]
	p, out := f.migrate(t, Options{})
	if r, err := ledgercheck.Inspect(t.Context(), ledgercheck.Options{}, filepath.Join(out, "ledger")); err != nil || r.Good != p.Last || p.Last.SeqNo != 12 {
		t.Errorf("got %+v, %v, want a ledger that is good up to the plan's end at seqno 12:\n%s", r, err, p.Text())
	}
}

func TestMigratedConfigurationLoads(t *testing.T) {
	for _, virtual := range []bool{false, true} {
		f := read(t, releases+"4")
		f["config.json"] = `{"output_files": {"node_certificate_file": "/ccf/0.pem"},` + f["config.json"][1:]
		_, out := f.migrate(t, Options{Virtual: virtual})
		written := read(t, out)
		c, err := config.Parse([]byte(written[nodeFile]))
		testkit.NoError(t, err)
		if c.Command.Type != config.CommandRecover || c.Ledger.ChunkSize != 2<<20 || c.Attestation.RequireHardware == virtual || len(c.Findings) > 0 ||
			strings.Contains(written[nodeFile], "/ccf") || written[previousFile] != f["service_cert.pem"] || written[c.ServiceDataFile] != `{"name":"notes"}` {
			t.Errorf("virtual %v: %s", virtual, written[nodeFile])
		}
	}
}

func TestFaultsInApplicationAndConstitutionAreFound(t *testing.T) {
	all := read(t, releases)
	f := directory{
		"config.json": all["5/config.json"], "member0_cert.pem": all["member0_cert.pem"], "member0_enc_pubk.pem": all["member0_enc_pubk.pem"],
		"constitution.js": all["constitution.js"],
		"app/app.json":    `{"endpoints": {"/": {"get": {"js_module": "a.js", "js_function": "a", "mode": "readonly", "forwarding_required": "never", "authn_policies": [], "openapi": {}}}}}`,
		"app/src/a.js":    `export function a() { ccf.crypto.noSuchThing(); }`,
	}
	p, _ := f.migrate(t, Options{})
	wantFinding(t, p, Members, "a.js: ccf.crypto.noSuchThing")
	for _, fault := range []string{"}", "ccf.none.none();"} {
		f["constitution.js"] = all["constitution.js"] + fault
		p, _ = f.migrate(t, Options{})
		wantFinding(t, p, Blocks, "Replace it in CCF first")
	}
}
