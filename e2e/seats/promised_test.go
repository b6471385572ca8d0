//go:build e2e && linux

package seats

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"synod/client"
	"synod/e2e/harness"
	"synod/internal/crypto/identity"
	"synod/internal/lab/promises"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/ports"
)

// TestPromisedSeat brings a service back from the files that its only seat has left with each release. The host has
// only the present binaries, which members have never allowed.
func TestPromisedSeat(t *testing.T) {
	promises.Stored(t)
	for _, version := range promises.Since("0.4.0") {
		t.Run(version, func(t *testing.T) {
			t.Parallel()
			recoverSeat(t, testkit.Repo("internal/cli/testdata", "release-"+version, "consortium"))
		})
	}
}

func recoverSeat(t *testing.T, recorded string) {
	dir, address := t.TempDir(), ports.Address(t)
	testkit.NoError(t, os.CopyFS(dir, os.DirFS(recorded)))
	// The recorded copy of the node's binary is a script, which would run the present node under the allowed digest.
	testkit.NoError(t, os.RemoveAll(filepath.Join(dir, "seat", "code")))
	at := func(party string) harness.Runner {
		env := []string{"XDG_STATE_HOME=" + filepath.Join(dir, party), "SYNOD_URL=https://" + address}
		return harness.In(dir).WithEnv(append(os.Environ(), env...))
	}
	synod := harness.Bin("synod")
	host := at("host").Start(t, os.Interrupt, synod, "seat", "run", "--as", "alice_host", "--policy", "trust.json", "--virtual",
		"--address", address, "--node-address", ports.Address(t), "--offer-after", "1ms", "--start", ".")
	awaitHost := func(pattern string) {
		t.Helper()
		host.Await(t, func() error {
			if !regexp.MustCompile(pattern).MatchString(host.Output(t)) {
				return fmt.Errorf("the host's log lacks %q", pattern)
			}
			return nil
		})
	}
	awaitHost("keepers or members decide")

	// The command of each member waits for the other's vote, share and signature.
	var members sync.WaitGroup
	for _, member := range []string{"alice", "bob"} {
		members.Go(func() {
			runner := at(member)
			runner.Timeout = patience
			out, code := runner.TryCombined(t, synod, "recovery", "approve", "--as", member, "--policy", "trust.json")
			if code != 0 {
				t.Errorf("%s has got the exit code %d:\n%s", member, code, out)
			}
		})
	}
	members.Wait()
	awaitHost("votes in the seat alice")

	// A client has the trust file of the first day.
	service, err := client.Connect(t.Context(), "https://"+address, client.WithPolicyFile(filepath.Join(dir, "trust.json")),
		client.WithClientCertificateFiles(filepath.Join(dir, "alice_cert.pem"), filepath.Join(dir, "alice_privk.pem")))
	testkit.NoError(t, err)
	defer service.Close()
	curve := identity.CurveOf(service.Client().ServiceCertificate())
	if curve != identity.Secp384r1 {
		t.Errorf("the recovered service is on %s, want the curve of the recorded one", curve)
	}
	harness.RequireReceipts(t, service.Client(), filepath.Join(recorded, "seat", "nodes", "2", "ledger"))
	_, err = service.Client().Get(t.Context(), "/app/write?third", nil)
	testkit.NoError(t, err)
	got, want := notesUpTo(t, service.Client(), "third"), []string{`{"text":"first"}`, `{"text":"second"}`, `{"text":"third"}`}
	if !slices.Equal(got, want) {
		t.Errorf("got the notes %s, want %s", got, want)
	}
}

// notesUpTo returns all that the recorded application has written to its private map, up to a text.
func notesUpTo(t *testing.T, cl *client.Client, last string) (notes []string) {
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	found := errors.New("found")
	err := cl.Follow(ctx, client.Feed{Path: "/app/events", FromStart: true, Strict: true}, func(e client.Event) error {
		notes = append(notes, string(e.Data))
		if strings.Contains(string(e.Data), last) {
			return found
		}
		return nil
	})
	if !errors.Is(err, found) {
		t.Fatalf("after %s: %v", notes, err)
	}
	return notes
}
