package entrycmd

import (
	"encoding/pem"
	"fmt"
	"path/filepath"
	"testing"

	"synod/client"
	"synod/internal/lab/fakeledger"
	"synod/internal/lab/testkit"
)

func TestStateFileKeepsTheNewestRootAndTheNewestMembers(t *testing.T) {
	t.Parallel()
	membersAt := func(size int) string {
		content := fmt.Appendf(nil, `{"at":%d,"members":["a"]}`, size)
		return string(pem.EncodeToMemory(&pem.Block{Type: "SYNOD MEMBERS", Bytes: content}))
	}
	ledger := fakeledger.New()
	older := ledger.Newest()
	newer := ledger.Grow(1).Newest()
	withMembers := client.State{ServiceCertificate: ledger.ID.Cert, Root: older, Members: membersAt(4)}
	withRoot := client.State{ServiceCertificate: ledger.ID.Cert, Root: newer, Members: membersAt(2)}
	for _, states := range [][]client.State{{withMembers, withRoot}, {withRoot, withMembers}} {
		file := stateFile(filepath.Join(t.TempDir(), "state.json"))
		for _, state := range states {
			testkit.NoError(t, file.Advance(t.Context(), state))
		}
		got := testkit.Must(file.Load())
		if got.Root.TxID != newer.TxID || got.Members != membersAt(4) {
			t.Errorf("got %s and %q, want the newer of each", got.Root.TxID, got.Members)
		}
	}
}
