package cli

import (
	"strings"
	"testing"

	"synod/client"
	"synod/internal/lab/testkit"
	"synod/internal/member/pemfile"
	"synod/internal/trust"
)

// activateInGo activates a member as a program does.
func (f *founders) activateInGo(member, charter string) error {
	cl := testkit.Must(client.Dial(f.env["SYNOD_URL"], client.WithServiceCertificate([]byte(f.text(f.env["SYNOD_SERVICE_CERT"])))))
	defer cl.Close()
	signer := testkit.Must(new(pemfile.Keyring).Signer(member))
	_, err := client.NewMember(cl, signer).Activate(trust.WithRoots(f.t.Context(), f.root), []byte(charter))
	return err
}

func (f *founders) refusesInGo(member, charter, why string) {
	f.t.Helper()
	before, _ := f.try("member list")
	err := f.activateInGo(member, charter)
	if err == nil || !strings.Contains(err.Error(), why) {
		f.t.Errorf("%s: got %v, want an error with %q", member, err, why)
	}
	after, _ := f.try("member list")
	if after != before {
		f.t.Errorf("a refused activation has changed the members from\n%s\nto\n%s", before, after)
	}
}

func TestGoClientActivatesOnlyAsTheCharterSays(t *testing.T) {
	f := newFounders(t)
	meant := f.text("charter.json")
	stop := f.found(meantStart, "alice_enc", "host_enc")
	f.refusesInGo("alice", meant, "was not founded as the charter says")
	f.refusesInGo("alice", "", "the charter is empty")
	stop()

	stop = f.node("other-code", meantStart, f.machine('b'))
	f.refusesInGo("alice", meant, "code:")
	stop()

	stop = f.found(meantStart)
	f.run(0, "charter write --config start.json", "")
	f.refusesInGo("alice", f.text("charter.json"), "does not list the allowed code")
	f.refusesInGo("host", meant, "does not name the member")
	f.must(f.activateInGo("alice", meant))
	f.must(f.activateInGo("bob", meant))
	f.run(0, "member list", `(?s)Active.*Active`)
	stop()

	f.found(f.managedStart(f.text("alice_enc_pubk.pem")))
	f.refusesInGo("alice", f.text("charter.json"), "the network has your own constitution")
}
