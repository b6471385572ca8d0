package provision

import (
	"crypto/sha256"
	"crypto/tls"
	"encoding/base64"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit"
	"synod/internal/managed/provision/release"
)

func TestServerFetchesSnapshotsOnlyForOldNodesOnHardware(t *testing.T) {
	allow := release.Code{release.SNPHostData: {"ab"}}
	for name, c := range map[string]struct {
		release release.Release
		want    bool
	}{
		"0.6.0 on hardware":       {release.Release{Version: "synod-0.6.0", Allow: allow}, true},
		"an image of any release": {release.Release{Machine: &release.Machine{Confidential: true}}, true},
		"0.7.0 on hardware":       {release.Release{Version: "synod-0.7.0", Allow: allow}, false},
		"a virtual node of 0.6.0": {release.Release{Version: "synod-0.6.0"}, false},
	} {
		got := needsSnapshotFromServer(c.release)
		if got != c.want {
			t.Errorf("%s: got %t, want %t", name, got, c.want)
		}
	}
}

func TestServerFetchesTheSnapshotWithTheOperatorsCertificate(t *testing.T) {
	const name, content = "snapshot_30_31.committed", "the state"
	digest := sha256.Sum256([]byte(content))
	primary := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.URL.Path == "/node/snapshot":
			http.Redirect(w, r, "/node/snapshot/"+name, http.StatusPermanentRedirect)
		case len(r.TLS.PeerCertificates) == 0:
			w.WriteHeader(http.StatusForbidden)
		default:
			w.Header().Set("repr-digest", "sha-256=:"+base64.StdEncoding.EncodeToString(digest[:])+":")
			http.ServeContent(w, r, name, time.Time{}, strings.NewReader(content))
		}
	}))
	primary.TLS = &tls.Config{ClientAuth: tls.RequestClientCert, MinVersion: tls.VersionTLS12}
	primary.StartTLS()
	defer primary.Close()
	dir := filepath.Join(t.TempDir(), "snapshots")
	address, service := primary.Listener.Addr().String(), identity.CertPEM(primary.Certificate().Raw)

	testkit.NoError(t, fetchSnapshot(t.Context(), dir, address, service, primary.TLS.Certificates[0]))
	got := string(testkit.Must(os.ReadFile(filepath.Join(dir, name))))
	files := testkit.Must(os.ReadDir(dir))
	if got != content || len(files) != 1 {
		t.Errorf("got %q among %v, want only %q", got, files, content)
	}
}
