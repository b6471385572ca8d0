package config

import (
	"strings"
	"testing"
)

func TestLargeFilesChangeOnlyKeysThatAreAbsent(t *testing.T) {
	for keys, want := range map[string][2]int64{
		`"ledger": {}`:                     {LargeChunkSize, SnapshotPerFile},
		`"ledger": {"chunk_size": "5MB"}`:  {DefaultLedgerChunkSize, SnapshotPerFile},
		`"snapshots": {"tx_count": 10000}`: {LargeChunkSize, DefaultSnapshotsTxCount},
	} {
		c, err := Parse([]byte(strings.Replace(smallest, `"command":`, keys+`, "command":`, 1)), LargeFiles)
		if err != nil {
			t.Fatal(err)
		}
		got := [2]int64{c.Ledger.ChunkSize, c.Snapshots.TxCount}
		if got != want {
			t.Errorf("%s: got the chunk size and count %v, want %v", keys, got, want)
		}
	}
}
