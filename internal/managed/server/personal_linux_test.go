package server

import (
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"

	"synod/internal/lab/testkit"
)

func TestPersonalPortalServesOnlyItsAccountAndItsName(t *testing.T) {
	const page = "the pages"
	front := httptest.NewUnstartedServer(nil)
	keepPersonal(front.Config, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, page) }), front.Listener.Addr())
	front.Start()
	defer front.Close()
	want := func(text string, as *syscall.Credential, flags ...string) {
		t.Helper()
		c := exec.CommandContext(t.Context(), "curl", append([]string{"-q", "-sS", "--noproxy", "*", front.URL}, flags...)...) //nolint:gosec // the test's own server
		c.Dir, c.SysProcAttr = "/", &syscall.SysProcAttr{Credential: as}
		got := string(testkit.Must(c.CombinedOutput()))
		if !strings.Contains(got, text) || (text != page && strings.Contains(got, page)) {
			t.Errorf("got %q, want only %q", got, text)
		}
	}
	want(page, nil)
	want("unknown host name", nil, "--header", "Host: site.example")
	if os.Geteuid() != 0 {
		t.Skip("only root can call as another account")
	}
	want("another account, with the ID 65534", &syscall.Credential{Uid: 65534, Gid: 65534})
}
