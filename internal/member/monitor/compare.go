package monitor

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"synod/client"
	"synod/internal/base/ctxtime"
	"synod/internal/base/hint"
	"synod/internal/member/state"
	"synod/internal/verify/report"
	"synod/receipt"
)

// ReadPair reads two states of one identity.
func ReadPair(a, b string) (yours, theirs *client.State, err error) {
	read := func(name string) (*client.State, error) {
		if info, err := os.Stat(name); err == nil && info.IsDir() {
			name = Directory(name).path(stateFile)
		}
		return readState(name)
	}
	yours, err = read(a)
	if err != nil {
		return nil, nil, err
	}
	theirs, err = read(b)
	if err != nil {
		return nil, nil, err
	}
	if Fingerprint(yours) != Fingerprint(theirs) {
		return nil, nil, hint.Add(report.Unverified(fmt.Errorf("%s has the identity %s, and %s has %s", a, Fingerprint(yours), b, Fingerprint(theirs))),
			"after a recovery, both members run synod monitor, and compare again. If the identities still differ, you are watching two different services")
	}
	return yours, theirs, nil
}

// FindFork returns nil if one history has both roots. A node can prove only its own history, so
// both are compared with its root.
func FindFork(ctx context.Context, url string, timeout time.Duration, yours *client.State, theirs *receipt.SignedRoot) (*receipt.Fork, error) {
	roots := []*receipt.SignedRoot{yours.Root, theirs}
	if theirs.TxID.SeqNo == yours.Root.TxID.SeqNo {
		return state.CheckConsistency(ctx, nil, yours.Root, theirs)
	}
	if url == "" {
		return nil, hint.Add(fmt.Errorf("the roots of %s and %s have different sizes, so their comparison needs a proof", yours.Root.TxID, theirs.TxID), "pass the address of a node with --url")
	}
	cl, err := client.Dial(url, client.WithServiceCertificate([]byte(yours.ServiceCertificate)))
	if err != nil {
		return nil, err
	}
	defer cl.Close()
	ctx, cancel := ctxtime.WithTimeout(ctx, timeout)
	defer cancel()
	newest, err := state.NewestRoot(ctx, cl)
	if err != nil {
		return nil, err
	}
	if err := newest.Verify(receiptOptions(yours)); err != nil {
		return nil, report.Unverified(err)
	}
	var lacks error
	for _, root := range roots {
		if root.TxID.SeqNo > newest.TxID.SeqNo {
			lacks = hint.Add(report.Unverified(fmt.Errorf("%s ends at %s, and lacks %s, which the service has signed", url, newest.TxID, root.TxID)),
				"this is a rollback or a fork. To get evidence, ask the node that has served the newer root")
			continue
		}
		fork, err := state.CheckConsistency(ctx, cl, root, newest)
		if errors.Is(err, receipt.ErrBadProof) {
			return nil, report.Unverified(err)
		}
		if fork != nil || err != nil {
			return fork, err
		}
	}
	return nil, lacks
}
