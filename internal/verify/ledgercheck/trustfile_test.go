package ledgercheck

import (
	"testing"

	"synod"
	"synod/internal/crypto/trusted"
	"synod/internal/lab/fakeledger"
	"synod/internal/lab/testkit"
	"synod/internal/trust/succession"
	"synod/receipt"
)

// trustFileAt returns a trust file for the last key of the recorded ledger, with the members of a fake one.
func trustFileAt(t *testing.T, members *fakeledger.Ledger, floor synod.SeqNo) TrustFile {
	t.Helper()
	file := members.Consortium()
	file.Floor = &receipt.SignedRoot{TxID: synod.TxID{View: 1, SeqNo: floor}}
	r, err := Inspect(t.Context(), Options{Sparse: true, Visit: func(e Entry) error {
		if e.TxID.SeqNo == floor {
			file.Floor.Root, _ = e.RootAt(floor - 1)
		}
		return nil
	}}, vectors)
	testkit.NoError(t, err)
	file.ServiceCertificate = string(keysOf(t, r.Services[2])[0].PEM())
	return TrustFile{Consortium: file}
}

// noVisit returns options for a run that must show no entry.
func noVisit(t *testing.T) Options {
	return Options{Sparse: true, Visit: func(e Entry) error {
		t.Fatalf("entry %s of a refused ledger was shown", e.TxID)
		return nil
	}}
}

func TestALedgerMustContainTheFloorWhereItReachesIt(t *testing.T) {
	members := fakeledger.New()
	for floor, want := range map[synod.SeqNo]string{138: FloorNotRead, 155: FloorContained, 158: FloorNotReached} {
		r, err := trustFileAt(t, members, floor).Verify(t.Context(), Options{Part: &Part{First: 146}}, vectors)
		if err != nil || r.Floor.Result != want {
			t.Errorf("floor %d: got %+v, %v, want %s", floor, r, err, want)
		}
	}
	forked := trustFileAt(t, members, 155)
	forked.Consortium.Floor.Root[0]++
	_, err := forked.Verify(t.Context(), noVisit(t), vectors)
	wantError(t, err, "another history")
}

func TestALedgerOfAReplacedKeyEndsWithTheLastTransactionKept(t *testing.T) {
	next := fakeledger.New().Grow(80)
	file, good := trustFileAt(t, next, 145), inspected(t, vectors).Good
	keptUpTo := func(last synod.SeqNo) TrustFile {
		s := succession.Statement{
			Kind: succession.KindSuccession, OldKey: testkit.Must(file.Consortium.Service()).Fingerprint(),
			LastKept: synod.TxID{View: good.View, SeqNo: last},
			Service:  testkit.Must(trusted.Parse([]byte(next.ID.Cert))).Certificate().Raw, Root: next.Newest(),
		}
		return TrustFile{Consortium: file.Consortium, Successions: [][]byte{next.Members[0].Sign(s), next.Members[1].Sign(s)}}
	}
	_, err := keptUpTo(good.SeqNo).Verify(t.Context(), Options{Sparse: true}, vectors)
	testkit.NoError(t, err)
	_, err = keptUpTo(good.SeqNo-1).Verify(t.Context(), noVisit(t), vectors)
	wantError(t, err, "kept its transactions only up to")
}

func TestRenewedFilesCountOnlyIfTheyLeadToTheNextOne(t *testing.T) {
	fileOf := func(start *fakeledger.Ledger, carriers ...*fakeledger.Ledger) TrustFile {
		file := TrustFile{Consortium: start.Consortium()}
		for _, l := range carriers {
			file.Successions = append(file.Successions, testkit.Must(succession.ParseList(l.Successions()))...)
		}
		return file
	}
	a := fakeledger.New().Grow(2)
	b := a.Recovered().SignedBy(a.Members...)
	c := b.Copy().Grow(2).Recovered().SignedBy(a.Members...)
	rival := a.Recovered().SignedBy(a.Members...)
	longer := a.Copy().Grow(20).Recovered().SignedBy(a.Members...)
	for name, x := range map[string]struct {
		first TrustFile
		want  int
	}{
		"one history":                       {fileOf(a, b), 2},
		"two recoveries, and none is newer": {fileOf(a, b, rival), 1},
		"another recovery has kept more":    {fileOf(a, b, longer), 1},
	} {
		service, err := fileOf(c).ServiceAfter([]TrustFile{x.first, fileOf(b, c)})
		if err != nil || len(service.Earlier()) != x.want {
			t.Errorf("%s: got %d earlier keys and %v, want %d", name, len(service.Earlier()), err, x.want)
		}
		for _, key := range service.Earlier() {
			_, last := key.Range()
			if key.Fingerprint() == a.ID.Fingerprint() && last != a.Newest().TxID {
				t.Errorf("%s: the first key counts up to %s, want %s", name, last, a.Newest().TxID)
			}
		}
	}
}
