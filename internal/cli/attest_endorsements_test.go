package cli

import (
	"bytes"
	"encoding/pem"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"
	"time"

	"synod/internal/cli/command"
	"synod/internal/crypto/attest/simulated"
	"synod/internal/crypto/attest/snp"
	"synod/internal/crypto/attest/tdx"
	"synod/internal/lab/fakesnp"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
	"synod/internal/node/config"
)

// serveAsMakers starts a server with AMD's API for one chip, and with Intel's for one guest. It writes ca.pem.
func serveAsMakers(t *testing.T, chip *simulated.Chip, guest *fakesnp.TDX) (address string) {
	t.Helper()
	var settings config.Attestation
	guest.Configure(&settings)
	mux := http.NewServeMux()
	mux.Handle("/vcek/", fakesnp.KeyServer(chip))
	mux.HandleFunc("/", func(w http.ResponseWriter, r *http.Request) {
		r.URL.Host = settings.TDXCollateralServers[0].URL
		response := testkit.Must(guest.RoundTrip(r)) // in memory
		defer response.Body.Close()
		maps.Copy(w.Header(), response.Header)
		w.WriteHeader(response.StatusCode)
		_, _ = io.Copy(w, response.Body)
	})
	server := httptest.NewUnstartedServer(mux)
	server.Config.ErrorLog = slog.NewLogLogger(slog.DiscardHandler, slog.LevelError)
	server.StartTLS()
	t.Cleanup(server.Close)
	testkit.NoError(t, os.WriteFile("ca.pem", pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}), 0o600))
	return server.URL
}

func TestEndorsementsComeFromTheMakersServers(t *testing.T) {
	tier.Check(t)
	t.Chdir(t.TempDir())
	root := testkit.Must(simulated.NewRoot())
	chip := testkit.Must(root.NewChip(simulated.Model{ID: [64]byte{1}, TCB: snp.TCB{4, 0, 0, 0, 0, 0, 24, 219}}))
	guest := testkit.Must(fakesnp.NewTDX(root, simulated.TD{}))
	guest.Early = &simulated.Collateral{Evaluation: 30}
	server := serveAsMakers(t, chip, guest)
	fetch := func(roots snp.Roots, code int, want, name string, flags ...string) []byte {
		t.Helper()
		_ = os.Remove(name)
		var out strings.Builder
		env := command.Env{Stdout: &out, Stderr: &out, Getenv: func(string) string { return "" }, Roots: roots}
		got := Run(t.Context(), env, append([]string{"attest", "endorsements", name, "--server", server}, flags...))
		content, err := os.ReadFile(name)
		if got != code || !strings.Contains(out.String(), want) || (err == nil) != (code == 0) {
			t.Errorf("%s %v: got exit code %d, %s and the file's error %v, want %d and %q", name, flags, got, &out, err, code, want)
		}
		return content
	}
	const ca = "--server-ca=ca.pem"

	ofChip := fmt.Sprintf("snp-190101-%x-%s", chip.ID, chip.TCB)
	if !bytes.Equal(fetch(root, 0, "wrote", ofChip, ca), chip.Endorsements()) {
		t.Error("the file lacks the chip's certificates")
	}
	fetch(nil, 1, "root of trust", ofChip, ca)
	fetch(root, 1, "does not match endorsed chip", strings.Replace(ofChip, "-01", "-02", 1), ca)
	fetch(root, 1, "is newer than the endorsed TCB", strings.Replace(ofChip, "-db", "-dc", 1), ca)
	fetch(root, 1, "Unsupported CPUID", strings.Replace(ofChip, "190101", "170101", 1), ca)
	fetch(root, command.ExitUsage, "copy the name", "snp-01", ca)

	ofFamily := "tdx-" + simulated.Family + "-platform"
	quote := testkit.Must(guest.Evidence([64]byte{})).Evidence
	for _, early := range []bool{false, true} {
		collateral := fetch(root, 0, "wrote", ofFamily, ca, fmt.Sprint("--early=", early))
		claims, _, steps := tdx.Verifier{Roots: root}.Explain(quote, collateral, time.Now())
		if claims == nil || !claims.UpToDate || (claims.Evaluation == 30) != early {
			t.Errorf("early: %t: the collateral gives %+v, %+v", early, claims, steps)
		}
	}
	fetch(root, command.ExitUnreachable, "unknown authority\nhint: check the name and the server", ofFamily)
}
