package guest

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

func TestNodesOfASeatShareOnlyLedgersAndSnapshots(t *testing.T) {
	const chunk = "seat/nodes/1/ledger/ledger_1-5.committed"
	fifo := func(_, path string) error { return syscall.Mkfifo(path, 0o600) }
	for _, c := range []struct {
		create         func(from, to string) error
		from, to, want string
	}{
		{os.Link, chunk, "seat/nodes/2/ledger/ledger_1-5.committed", ""},
		{os.Link, "seat/nodes/1/snapshots/s", "seat/nodes/2/snapshots/s", ""},
		{os.Link, chunk, "seat/seat.json", "a hard link"},
		{os.Link, chunk, "seat/nodes/2/node_cert.pem", "a hard link"},
		{os.Link, chunk, "seat/nodes/2/sealed/a", "a hard link"},
		{os.Link, "host_privk.pem", chunk, "a hard link"},
		{os.Symlink, "host_privk.pem", chunk, "a symbolic link"},
		{os.Symlink, "host_privk.pem", "seat/nodes/2/ledger", "a symbolic link"},
		{os.Symlink, "host_privk.pem", "seat", "not a directory"},
		{fifo, "other", chunk, "a FIFO"},
		{fifo, "other", "seat/trust.json", "a FIFO"},
	} {
		root := t.TempDir()
		from, to := filepath.Join(root, c.from), filepath.Join(root, c.to)
		err := errors.Join(os.MkdirAll(filepath.Dir(from), 0o700), os.MkdirAll(filepath.Dir(to), 0o700), os.WriteFile(from, nil, 0o600), c.create(from, to))
		if err != nil {
			t.Fatal(err)
		}
		if c.from == "host_privk.pem" {
			_, err = readInput(root, c.from, 1)
		}
		err = errors.Join(err, adoptSeatDir(root, "seat", os.Getuid(), os.Getuid()))
		if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s as %s: got %v, want %q", c.from, c.to, err, c.want)
		}
	}
}
