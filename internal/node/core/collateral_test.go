package core

import (
	"encoding/hex"
	"errors"
	"strings"
	"testing"
	"time"

	"synod/internal/crypto/attest"
	"synod/internal/crypto/attest/simulated"
	"synod/internal/crypto/attest/tdx"
	"synod/internal/node/tee"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

// A node can wait for members' votes, and run, for longer than Intel's collateral is valid.
func TestOnlyANewNodeNeedsCurrentCollateral(t *testing.T) {
	fine := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	root, err := simulated.NewRoot()
	fine(err)
	cpu, err := root.NewTDXCPU()
	fine(err)
	quote, err := cpu.Quote(simulated.TD{}, [64]byte{})
	fine(err)
	expired, err := cpu.Collateral(simulated.Collateral{Evaluation: 18, Issued: time.Now().AddDate(0, -3, 0)})
	fine(err)
	p, id := &Platform{machine: tee.Machine{Roots: root}}, attest.ReportData{}
	for _, c := range []struct {
		name        string
		hasRow      bool
		minimum     uint32
		endorsement []byte
		want        error
	}{
		{"a new node", false, 18, expired.Encode(), tdx.ErrExpired},
		{"a known node", true, 18, expired.Encode(), nil},
		{"members have raised the minimum", true, 19, expired.Encode(), attest.ErrTCB},
		{"no minimum", true, 0, expired.Encode(), attest.ErrTCB},
		{"no collateral", true, 18, nil, attest.ErrTCB},
	} {
		tx := kv.New().Begin()
		first := &attest.TDX{Evaluation: c.minimum}
		fine(AllowSelf(tx, &tee.Proof{Claims: attest.Claims{Platform: attest.PlatformTDX, Measurement: first.Measurement(), TDX: first}}, false))
		if c.hasRow {
			fine(tables.PutJSON(tx, tables.Nodes, hex.AppendEncode(nil, id[:]), tables.NodeInfo{Status: tables.NodePending}))
		}
		_, err := p.checkBound(tx, id, tables.QuoteInfo{Format: string(attest.FormatTDX), Quote: quote, Endorsements: c.endorsement}, nil)
		if !errors.Is(err, c.want) {
			t.Errorf("%s: got %v, want %v", c.name, err, c.want)
		}
		tx.Release()
	}
}

// Members check the statement's collateral, and twins are compared with the first one.
func TestStatementHasTheEvaluationOfTheFirstQuote(t *testing.T) {
	with := func(evaluation uint32) *attest.Claims {
		return &attest.Claims{Platform: attest.PlatformTDX, TDX: &attest.TDX{UpToDate: true, Evaluation: evaluation}}
	}
	if err := sameMachine(with(18), with(18)); err != nil {
		t.Errorf("got %v, want no error", err)
	}
	const want = "TCB evaluation has changed from 15 to 18"
	if err := sameMachine(with(15), with(18)); err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want %q", err, want)
	}
}
