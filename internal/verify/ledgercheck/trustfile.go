package ledgercheck

import (
	"context"
	"fmt"
	"slices"

	"synod"
	"synod/internal/crypto/trusted"
	"synod/internal/trust/succession"
	"synod/receipt"
)

// TrustFile verifies a ledger by what members have signed.
type TrustFile struct {
	Consortium *succession.Consortium
	// Successions are added to those in the ledger itself. A copy can end before members have signed.
	Successions [][]byte
	// Pins must have the newest key too, if there are any.
	Pins trusted.List
}

// Verify is a Checker. The ledger's last key must follow from the trust file, a replaced key must not have signed
// past the last transaction kept, and the ledger must have the floor if it reaches that far.
func (t TrustFile) Verify(ctx context.Context, o Options, dirs ...string) (*Report, error) {
	stored, committed, err := storedSuccessions(ctx, o, dirs)
	if err != nil {
		return nil, err
	}
	o.successions = committed
	t.Successions = slices.Concat(t.Successions, stored)
	service, want, err := t.follow()
	if err != nil {
		return nil, &Mismatch{Text: err.Error()}
	}
	o.demands = want
	if len(t.Pins) == 0 {
		o.earlier = service.Earlier()
	}
	return run(ctx, withEarlier(trusted.List{service}, o.earlier), o, dirs)
}

// Service returns the newest identity that the Successions prove, with its earlier keys.
func (t TrustFile) Service() (trusted.Identity, error) {
	service, _, err := t.follow()
	return service, err
}

// ServiceAfter is Service for a file that has renewed others, given oldest first. It adds their earlier keys.
//
// A file counts only if its successions end at the key with which the next one begins. If members have also signed
// another recovery, its limits would otherwise admit transactions that this history lacks.
func (t TrustFile) ServiceAfter(renewed []TrustFile) (trusted.Identity, error) {
	service, err := t.Service()
	next := t
	for _, file := range slices.Backward(renewed) {
		start, errStart := next.Consortium.Service()
		end, errEnd := file.Service()
		if errStart == nil && errEnd == nil && end.Fingerprint() == start.Fingerprint() {
			service = service.WithEarlierOf(end)
		}
		next = file
	}
	return service, err
}

func (t TrustFile) follow() (trusted.Identity, *demands, error) {
	chain, err := t.Consortium.Follow(t.Successions)
	if err != nil {
		return trusted.Identity{}, nil, err
	}
	present, err := chain.Present()
	if err != nil {
		return trusted.Identity{}, nil, err
	}
	service, err := present.Pinned(t.Pins)
	return service, &demands{chain: chain, floor: t.Consortium.Floor, opened: present.Root}, err
}

// demands are what a trust file asks of a ledger besides a signature by one of the keys.
type demands struct {
	chain  *succession.Chain
	floor  *receipt.SignedRoot
	opened *receipt.SignedRoot // the root in the newest succession, or else the floor
}

// compareRoots is called before an entry is added, because a signature's root covers the entries before it.
func (d *reader) compareRoots(next synod.TxID) {
	want := d.options.demands
	if want == nil {
		return
	}
	for _, root := range []*receipt.SignedRoot{want.floor, want.opened} {
		if d.lacks == nil && next.SeqNo == root.TxID.SeqNo && d.verifier.Root() != root.Root {
			d.lacks = root
		}
	}
	if next.SeqNo == want.floor.TxID.SeqNo && d.lacks == nil {
		d.floor = want.floor.Root[:]
	}
}

// meetsDemands checks the signed part of the ledger against a trust file, and sets the report's Floor.
func (d *reader) meetsDemands() error {
	want, r := d.options.demands, d.report
	if want == nil {
		return nil
	}
	err := d.lastKeyFollows()
	if err != nil || r.Trusted == nil { // sameService refuses a ledger that no trusted key has signed
		return err
	}
	if d.lacks != nil && d.lacks.TxID.SeqNo <= r.Good.SeqNo {
		return &Mismatch{
			fmt.Sprintf("the ledger has another history than the trust file demands: it lacks the signed root of %s", d.lacks.TxID),
			"keep these files: the service was forked or rolled back. If members confirm that transactions were lost, get a new trust file from them",
		}
	}
	r.Floor = &Floor{TxID: want.floor.TxID, Result: FloorContained}
	switch at := want.floor.TxID.SeqNo; {
	case at > r.Good.SeqNo:
		r.Floor.Result = FloorNotReached
	case at <= d.start.After.SeqNo && !slices.Equal(d.floor, want.floor.Root[:]):
		r.Floor.Result = FloorNotRead
	}
	return nil
}

// lastKeyFollows says what members have signed for the ledger's last key, if that is not trusted.
func (d *reader) lastKeyFollows() error {
	services := d.verifier.Services()
	if len(services) == 0 || d.trusts(services[len(services)-1]) {
		return nil
	}
	last := services[len(services)-1]
	_, err := d.options.demands.chain.Key(last.KeyID)
	if err == nil {
		return nil // a pin excludes the key, which sameService reports
	}
	return &Mismatch{
		fmt.Sprintf("the ledger's key since %s does not follow from the trust file: %v", last.Since, err),
		"check that the trust file is of this service. If members have signed a recovery after these files end, add their successions (--successions). " +
			"If they have not, ask them to run synod trust sign",
	}
}

// Floor says what a run has found of a trust file's floor.
type Floor struct {
	TxID   synod.TxID `json:"transaction_id"`
	Result string     `json:"result"`
}

// The results of a Floor. A ledger that has another root in its place is refused.
const (
	FloorContained  = "contained"
	FloorNotReached = "not reached" // the signed entries that were read end before it
	FloorNotRead    = "not read"    // a part begins after it, or a checkpoint whose runs have not compared it
)

// Describe says it in one line.
func (f *Floor) Describe() string {
	switch f.Result {
	case FloorContained:
		return fmt.Sprintf("the ledger contains transaction %s, which the trust file records", f.TxID)
	case FloorNotReached:
		return fmt.Sprintf("the files that were read end before transaction %s, which the trust file records: they are not the whole ledger, and were not compared with that transaction", f.TxID)
	}
	return fmt.Sprintf("the files that were read begin after transaction %s, which the trust file records, and were not compared with that transaction", f.TxID)
}
