package ledgercmd

import (
	"bytes"
	"errors"
	"net/http"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"synod"
	"synod/client"
	"synod/internal/base/hint"
	"synod/internal/base/progress"
	"synod/internal/managed/provision/provisiontest"
	"synod/internal/store/ledger"
)

func TestDownloadGoesOnOverASlowLinkThatBreaks(t *testing.T) {
	t.Parallel()
	const size = 2 << 20
	name := ledger.Name{Start: 1, End: 2, Committed: true}
	var requests atomic.Int64
	address, service := provisiontest.NewNode(t, func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Range") == "bytes=0-2097151" { // the whole file
			<-r.Context().Done()
			panic(http.ErrAbortHandler)
		}
		request := requests.Add(1)
		if request == 2 {
			w.Header().Set("Content-Length", "1000") // but no body follows
			return
		}
		w.Header().Set("x-ms-ccf-ledger-chunk-name", name.String())
		http.ServeContent(w, r, "", time.Time{}, bytes.NewReader(make([]byte, size)))
	})
	cl, err := client.Dial("https://"+address, client.WithServiceCertificate([]byte(service)), client.WithoutProxy(), client.WithTimeout(5*time.Second))
	f, createErr := os.CreateTemp(t.TempDir(), "")
	if err := errors.Join(err, createErr); err != nil {
		t.Fatal(err)
	}
	defer cl.Close()
	d := &ledgerCopy{client: cl, part: partBytes}
	var reports int
	ctx := progress.Listen(t.Context(), func(progress.Status) { reports++ })
	if err := errors.Join(d.fill(ctx, f, "/", name, size), f.Close()); err != nil || d.bytes != size || reports < 2 {
		t.Errorf("got %d bytes, %d reports of progress and %v, want %d bytes, and a report for each part", d.bytes, reports, err, size)
	}
}

func TestCopyThatEndsBeforeTheCommitIsNoSuccess(t *testing.T) {
	t.Parallel()
	d := &ledgerCopy{wanted: 40}
	for _, c := range []struct {
		end, nodeFirst synod.SeqNo
		advice         string
	}{{39, 1, "trigger_ledger_chunk"}, {20, 30, "another node"}, {40, 1, ""}, {45, 1, ""}} {
		err := d.checkEnd(synod.TxID{View: 2, SeqNo: c.end}, c.nodeFirst)
		if (err == nil) != (c.advice == "") || !strings.Contains(hint.Of(err), c.advice) {
			t.Errorf("a copy up to %d: got %v with the hint %q, want %q", c.end, err, hint.Of(err), c.advice)
		}
	}
}
