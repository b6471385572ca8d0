package observer

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"encoding/binary"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

var testKey = bytes.Repeat([]byte{7}, 32)

func sealedEntry(seqno uint64, public, private string) []byte {
	le := binary.LittleEndian
	iv := le.AppendUint32(le.AppendUint64(nil, seqno), 2)
	domain := append(le.AppendUint64([]byte{4}, seqno), public...)
	block, _ := aes.NewCipher(testKey)
	gcm, _ := cipher.NewGCM(block)
	sealed := gcm.Seal(nil, iv, []byte(private), domain)
	rest := slices.Concat(sealed[len(private):], iv, le.AppendUint64(nil, uint64(len(domain))), domain, sealed[:len(private)])
	return append(le.AppendUint64(nil, uint64(len(rest))<<16|1), rest...)
}

const ownLedger = "networks/book/nodes/3/ledger/"

var (
	opening = sealedEntry(1, `{"encrypted_shares":{}}`, "")
	early   = sealedEntry(2, "", "entry #1# and padding")
	late    = sealedEntry(3, "", "entry #2#")
)

// observing returns an observer that has seen two writes, of a server with these files.
func observing(t *testing.T, files map[string][]byte) *Observer {
	bucket := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		content, isObject := files[inBucket+r.URL.Path[1:]]
		if !isObject {
			content = []byte("<List></List>")
		}
		if !isObject && files[inBucket+"piece"] != nil {
			content = []byte("<List><Contents><Key>piece</Key><ETag>1</ETag></Contents></List>")
		}
		_, _ = w.Write(content)
	}))
	t.Cleanup(bucket.Close)
	o := New(Config{Data: t.TempDir(), Bucket: bucket.URL, Logf: t.Logf, SecretOf: func([]byte) []byte { return testKey }})
	for name, content := range files {
		path := filepath.Join(o.config.Data, name)
		if !strings.HasPrefix(name, inBucket) && (os.MkdirAll(filepath.Dir(path), 0o700) != nil || os.WriteFile(path, content, 0o600) != nil) {
			t.Fatal("cannot write", path)
		}
	}
	for i := range 2 {
		o.writes = append(o.writes, write{contents: fmt.Sprintf(markFormat, i+1), seqno: uint64(i) + 2, began: second(10 * i), at: second(10 * i)})
	}
	o.everWritten = o.writes
	return o
}

func TestHistoryMustBeInFilesThatTheNodesUse(t *testing.T) {
	for name, c := range map[string]struct {
		path    string
		content []byte
		isCut   bool
		want    bool
	}{
		"on another node":          {"networks/book/nodes/4/ledger/ledger_1-2.committed", slices.Concat(opening, early), false, true},
		"on a disk set aside":      {"networks/book/unread/1/ledger/ledger_1-2.committed", slices.Concat(opening, early), false, false},
		"in an ignored file":       {ownLedger + "ledger_1-2.committed.ignored", slices.Concat(opening, early), false, false},
		"another entry there":      {ownLedger + "ledger_1-2.committed", slices.Concat(opening, sealedEntry(2, "", "other")), false, false},
		"pruned after a vote":      {ownLedger + "ledger_1-2.pruned_2", opening, true, true},
		"pruned without a vote":    {ownLedger + "ledger_1-2.pruned_2", opening, false, false},
		"missing, although it may": {ownLedger + "ledger_1-1.committed", opening, true, false},
	} {
		o := observing(t, map[string][]byte{ownLedger + "ledger_3": late, c.path: c.content})
		if c.isCut {
			o.cutAt = second(5)
		}
		err := o.CheckHistory(t.Context(), OnNodes)
		if (err == nil) != c.want {
			t.Errorf("%s: got %v, want a pass: %t", name, err, c.want)
		}
	}
}

func TestErasedWritesMustBeInNoFile(t *testing.T) {
	message := "Entries written before " + second(5).UTC().Format(time.DateTime) + " UTC are on no node"
	erased := Status{Conditions: []Condition{{Type: "HistoryErased", Status: "True", Message: message}}}
	for name, c := range map[string]struct {
		path    string
		content []byte
		want    bool
	}{
		"only a later write":  {"backups/copy", late, true},
		"in an archive":       {"scratch/all.tar", slices.Concat([]byte{1, 0, 1}, early, late), false},
		"in half a file":      {"backups/.tmp", early[:len(early)-5], false},
		"in the bucket":       {inBucket + "piece", early, false},
		"in the clear in log": {"networks/book/logs/1.log", []byte("wrote entry #1#"), false},
	} {
		o := observing(t, map[string][]byte{ownLedger + "ledger_1-2.pruned_2": opening, c.path: c.content})
		err := o.CheckErasure(t.Context(), erased, time.Time{})
		if (err == nil) != c.want {
			t.Errorf("%s: got %v, want a pass: %t", name, err, c.want)
		}
	}
}
