package forward

import (
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"

	"synod/internal/lab/testkit"
)

func TestOnlyTheOwnAccountIsServed(t *testing.T) {
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, "my PIN") }))
	KeepToOwnAccount(server.Config, "proxy", "Pass --any-account.")
	server.Start()
	defer server.Close()
	curl := func(as *syscall.Credential) string {
		c := exec.CommandContext(t.Context(), "curl", "-q", "-sS", "--noproxy", "*", server.URL) //nolint:gosec // the test's own server
		c.Dir, c.SysProcAttr = "/", &syscall.SysProcAttr{Credential: as}
		return string(testkit.Must(c.CombinedOutput()))
	}
	got := curl(nil)
	if got != "my PIN" {
		t.Errorf("the own account got %q", got)
	}
	if os.Geteuid() != 0 {
		t.Skip("only root can call as another account")
	}
	got = curl(&syscall.Credential{Uid: 65534, Gid: 65534})
	if !strings.Contains(got, "another account, with the ID 65534") || strings.Contains(got, "my PIN") {
		t.Errorf("another account got %q", got)
	}
}

// The kernel names root as the owner of a closed socket, so anybody could write through root's proxy and leave at once.
func TestClosedConnectionIsNobodys(t *testing.T) {
	listener := testkit.Must(Listen(t.Context(), "127.0.0.1:0"))
	defer listener.Close()
	caller := testkit.Must((&net.Dialer{}).DialContext(t.Context(), "tcp", listener.Addr().String()))
	conn := testkit.Must(listener.Accept())
	defer conn.Close()
	testkit.NoError(t, CheckAccount(conn))
	testkit.NoError(t, caller.Close())
	if CheckAccount(conn) == nil {
		t.Error("a closed socket counts as the own account's")
	}
}
