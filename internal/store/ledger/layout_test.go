package ledger

import (
	"bytes"
	"errors"
	"io"
	"os"
	"testing"
)

func TestWriteChunkGivesTheFileThatCCFWrote(t *testing.T) {
	want, err := os.ReadFile("testdata/ledger/ledger_21-30.committed")
	if err != nil {
		t.Fatal(err)
	}
	var got bytes.Buffer
	err = WriteChunk(&got, func(do func([]byte) error) error {
		s, err := NewScanner(bytes.NewReader(want), int64(len(want)), 21)
		for err == nil {
			var e Entry
			_, err = s.NextInto(&e)
			if errors.Is(err, io.EOF) {
				return nil
			}
			err = errors.Join(err, do(e.Raw))
		}
		return err
	})
	if err != nil || !bytes.Equal(got.Bytes(), want) {
		t.Errorf("got %d bytes and %v, want the same %d bytes", got.Len(), err, len(want))
	}
}
