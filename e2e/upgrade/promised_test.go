//go:build e2e

package upgrade

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"synod/client"
	"synod/e2e/harness"
	"synod/internal/lab/launcher"
	"synod/internal/lab/promises"
	"synod/internal/lab/testkit"
)

// TestPromisedOwnNodes brings a service back from the files that its node has left with each release.
func TestPromisedOwnNodes(t *testing.T) {
	promises.Stored(t)
	for _, version := range promises.Releases {
		t.Run(version, func(t *testing.T) {
			t.Parallel()
			recorded := testkit.Repo("internal/node/testdata", "release-"+version)
			members := newParties(t)
			testkit.NoError(t, os.CopyFS(members.Dir, os.DirFS(recorded)))
			user := recoverOwnNodes(t, members, recorded)
			requireRecord(t, user, "private", 1, "private, of the second ledger secret")
			requireRecord(t, user, "private", 2, "private, after the snapshot")
			requireRecord(t, user, "private", 4, "the last")
			requireRecord(t, user, "public", 1, "public, of the first ledger secret")
			requireRecord(t, user, "public", 2, "public, after the rekey")
			for _, saved := range []string{"receipt_before_rekey.json", "receipt_after_snapshot.json"} {
				members.Run(t, harness.Bin("synod"), "receipt", "verify", saved, "--service-cert", "previous_cert.pem")
			}
		})
	}
}

// newParties returns a new directory for the files and the saved state of members and users.
func newParties(t *testing.T) harness.Runner {
	dir := t.TempDir()
	return harness.In(dir).WithEnv(append(os.Environ(), "XDG_STATE_HOME="+filepath.Join(dir, "state")))
}

// recoverOwnNodes takes the steps of docs/operate/disaster-recovery.md with the present binaries, from the directory
// of a stopped node of the logging sample. It checks all receipts and a new write, and returns the user's client.
func recoverOwnNodes(t *testing.T, parties harness.Runner, stopped string) *client.Client {
	t.Helper()
	in := func(name string) string { return filepath.Join(parties.Dir, name) }
	for _, name := range []string{"ledger", "snapshots"} {
		testkit.NoError(t, os.CopyFS(in("new/"+name), os.DirFS(filepath.Join(stopped, name))))
	}
	parties.Run(t, "cp", "service_cert.pem", "previous_cert.pem")
	parties.Run(t, harness.Bin("synod"), "ledger", "verify", "new/ledger", "--service-cert", "previous_cert.pem")
	node := harness.StartNode(t, harness.Bin("logging"), in("new"), launcher.NewConfig(launcher.RecoverCommand(in("previous_cert.pem"))))
	url := node.AwaitRoute(t, "/node/ready/gov")
	parties.Run(t, harness.Bin("synod"), "recovery", "approve", "--as", "member0", "--as", "member1", "--url", url,
		"--service-cert", "service_cert.pem", "--next-identity", node.CertificateFile())

	user := testkit.Must(client.Dial(url, client.WithServiceCertificateFile(in("service_cert.pem")),
		client.WithClientCertificateFiles(in("user0_cert.pem"), in("user0_privk.pem"))))
	t.Cleanup(user.Close)
	harness.RequireReceipts(t, user, filepath.Join(stopped, "ledger"))
	_, err := user.Post(t.Context(), "/app/log/private", map[string]any{"id": 1000, "msg": "after the recovery"}, nil)
	testkit.NoError(t, err)
	requireRecord(t, user, "private", 1000, "after the recovery")
	return user
}

func requireRecord(t *testing.T, user *client.Client, kind string, id int, want string) {
	t.Helper()
	var got struct{ Msg string }
	_, err := user.Get(t.Context(), fmt.Sprintf("/app/log/%s?id=%d", kind, id), &got)
	if err != nil || got.Msg != want {
		t.Errorf("the %s record %d: got %q and %v, want %q", kind, id, got.Msg, err, want)
	}
}
