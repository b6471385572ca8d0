package node_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"synod/examples/logging/logapp"
	"synod/internal/lab/testkit/tier"
	"synod/internal/store/hostfile"
)

func TestNodeServesOnlyItsOwnFiles(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := start(t, logapp.New())
	s.open()
	inside := filepath.Join(t.TempDir(), "file-of-the-guest")
	if err := errors.Join(
		os.WriteFile(inside, []byte("0123456789 PLANTED"), 0o600),
		os.Symlink(inside, s.path("snapshots/snapshot_1_2.committed")),
		os.Symlink("/proc/self/cmdline", s.path("snapshots/snapshot_2_3.committed")),
		syscall.Mkfifo(s.path("snapshots/snapshot_3_4.committed"), 0o600),
	); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"snapshot_1_2", "snapshot_2_3", "snapshot_3_4"} {
		if a := s.request(s.nodes[0], "GET", "/node/snapshot/"+name+".committed", ""); a.status != 404 || strings.Contains(a.body, "PLANTED") {
			t.Errorf("%s: got %d %q, want 404", name, a.status, a.body)
		}
	}
}

func TestNodeRefusesFilesOfTheKernel(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	for _, key := range []string{"node_data_json_file", "service_data_json_file", "ledger.directory", "snapshots.directory", "output_files.node_certificate_file"} {
		s := newService(t)
		cfg := s.directories()
		cfg["command"] = s.startCommand()
		cfg["network"] = object{"node_to_node_interface": object{"bind_address": "127.0.0.1:0"}, "rpc_interfaces": object{"main": object{"bind_address": "127.0.0.1:0"}}}
		if err := os.Symlink("/proc/self", s.path("link")); err != nil {
			t.Fatal(err)
		}
		name := "link/oom_score" // a number, which is JSON
		if strings.HasSuffix(key, "directory") {
			name = "link/new"
		}
		set(cfg, s.path(name), strings.Split(key, ".")...)
		r, err := s.begin(logapp.New(), s.dir, cfg)
		if err == nil {
			_ = r.stop()
		}
		if !errors.Is(err, hostfile.ErrRefused) {
			t.Errorf("%s in procfs: got %v, want %v", key, err, hostfile.ErrRefused)
		}
	}
}
