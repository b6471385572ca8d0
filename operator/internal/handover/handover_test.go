package handover

import (
	"crypto/tls"
	"errors"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"testing"
	"time"

	"synod/internal/lab/testkit"
)

func TestOnlyTheWholeFileOfTheKeysHolderIsStored(t *testing.T) {
	key, other := testkit.Must(NewKey(time.Now())), testkit.Must(NewKey(time.Now()))
	from := filepath.Join(t.TempDir(), "from")
	testkit.NoError(t, os.WriteFile(from, []byte("content"), 0o600))
	receive := func(size int64) (dial func() net.Conn, to string, ended <-chan error) {
		l := testkit.Must(net.Listen("tcp", "127.0.0.1:0"))
		to = filepath.Join(t.TempDir(), "to")
		result := make(chan error, 1)
		go func() { result <- Receive(t.Context(), l, key, to, size) }()
		return func() net.Conn { return testkit.Must(net.Dial("tcp", l.Addr().String())) }, to, result
	}

	dial, to, ended := receive(7)
	if Send(t.Context(), dial(), other, from) == nil {
		t.Error("the file was sent to an end with another key")
	}
	stranger := testkit.Must(configOf(other))
	stranger.InsecureSkipVerify = true //nolint:gosec // a stranger checks nothing
	conn := tls.Client(dial(), stranger)
	_, _ = conn.Write([]byte("another"))
	_, err := conn.Read(make([]byte, 1))
	if err == nil {
		t.Error("a stranger has got a receipt")
	}
	_ = conn.Close()
	testkit.NoError(t, Send(t.Context(), dial(), key, from))
	testkit.NoError(t, <-ended)
	if got := testkit.Must(os.ReadFile(to)); string(got) != "content" {
		t.Errorf("got %q", got)
	}

	dial, to, ended = receive(7)
	conn = tls.Client(dial(), testkit.Must(configOf(key)))
	testkit.Must(conn.Write([]byte("cut")))
	_ = conn.Close()
	failure := <-ended
	_, err = os.Stat(to)
	if failure == nil || !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("a cut file: got %v and %v, want an error and no file", failure, err)
	}
}
