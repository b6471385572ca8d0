package governance

import (
	"strings"
	"testing"
	"time"

	"synod"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

func (s *service) retain(args map[string]any) { s.pass(s.members[:2], "set_retention", args) }

// wait sets the clock of the next signatures.
func (s *service) wait(d time.Duration) {
	now := s.signer.Now().Add(d)
	s.signer.Now = func() time.Time { return now }
}

// signedPayment returns a payment that has a signature of the present time.
func (s *service) signedPayment() synod.SeqNo {
	s.pay()
	s.sign()
	seqno := s.pay()
	s.sign()
	return seqno
}

func TestHorizonMovesOnlyAsMembersHaveVoted(t *testing.T) {
	t.Parallel()
	const day = 24 * time.Hour
	month := map[string]any{"period_seconds": 30 * day / time.Second}
	putCount := func(s *service, seqno synod.SeqNo, count uint64) {
		s.tx(func(tx *kv.Tx) { s.put(tx, tables.KeptCounts, string(tables.SeqNoKey(seqno)), count) })
	}
	for name, x := range map[string]struct {
		plant func(s *service, paid synod.SeqNo)
		want  string
	}{
		"up to the vote's entry": {func(s *service, paid synod.SeqNo) {
			s.retain(map[string]any{"up_to": paid})
			putCount(s, 3, s.keptUpTo(3))
			s.moveHorizon(paid - 1)
			s.moveHorizon(paid)
		}, ""},
		"after the period, in a quiet service": {func(s *service, paid synod.SeqNo) {
			s.retain(month)
			s.wait(30 * day)
			s.tx(func(tx *kv.Tx) { s.put(tx, tables.RetentionClock, "", tables.RunningTime{Seconds: 1}) })
			s.moveHorizon(paid)
		}, ""},
		"after a clock that was ahead": {func(s *service, _ synod.SeqNo) {
			s.retain(month)
			s.wait(300 * day)
			paid := s.signedPayment()
			s.wait(-300 * day)
			s.signedPayment()
			s.wait(30 * day)
			s.moveHorizon(paid)
		}, ""},
		"without a vote": {func(s *service, paid synod.SeqNo) { s.moveHorizon(paid) }, "no vote for retention"},
		"after members have stopped it": {func(s *service, paid synod.SeqNo) {
			s.retain(map[string]any{"up_to": paid})
			s.retain(map[string]any{})
			s.moveHorizon(paid)
		}, "no vote for retention"},
		"past the vote's entry": {func(s *service, paid synod.SeqNo) {
			s.retain(map[string]any{"up_to": paid - 1})
			s.moveHorizon(paid)
		}, "no vote for retention"},
		"past the vote itself": {func(s *service, _ synod.SeqNo) {
			s.retain(map[string]any{"up_to": 1000})
			s.moveHorizon(s.signedPayment())
		}, "no vote for retention"},
		"before the period's end": {func(s *service, _ synod.SeqNo) {
			s.retain(month)
			s.wait(40 * day)
			paid := s.signedPayment()
			s.wait(29 * day)
			s.moveHorizon(paid)
		}, "at most 696h0m0s old"},
		"back": {func(s *service, paid synod.SeqNo) {
			s.retain(map[string]any{"up_to": paid})
			s.moveHorizon(paid)
			s.moveHorizon(paid - 1)
		}, "moves back"},
		"without its count": {func(s *service, paid synod.SeqNo) {
			s.retain(map[string]any{"up_to": paid})
			s.tx(func(tx *kv.Tx) {
				s.put(tx, tables.Horizon, "", tables.HorizonRecord{SeqNo: paid, Kept: s.keptUpTo(paid)})
			})
		}, "has no such row"},
		"a wrong count":      {func(s *service, paid synod.SeqNo) { putCount(s, paid, s.keptUpTo(paid)-1) }, "but the ledger has"},
		"a count in advance": {func(s *service, _ synod.SeqNo) { putCount(s, 1000, 1) }, "no count of earlier"},
		"a changed count": {func(s *service, paid synod.SeqNo) {
			putCount(s, paid, s.keptUpTo(paid))
			putCount(s, paid, 1)
		}, "was changed"},
		"a removed count": {func(s *service, paid synod.SeqNo) {
			putCount(s, paid, s.keptUpTo(paid))
			s.tx(func(tx *kv.Tx) { tx.Delete(tables.KeptCounts, tables.SeqNoKey(paid)) })
		}, "was removed"},
		"a policy without a vote": {func(s *service, paid synod.SeqNo) {
			s.tx(func(tx *kv.Tx) { s.put(tx, tables.Retention, "", tables.RetentionPolicy{UpTo: paid}) })
		}, "without a signed request"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newService(t, defaultConstitution())
			x.plant(s, s.signedPayment())
			s.sign()
			got := s.replay().Findings
			if x.want == "" && len(got) > 0 {
				t.Errorf("got %+v, want no finding", got)
			}
			if x.want != "" && (len(got) != 1 || got[0].Kind != Violation || !strings.Contains(got[0].Text, x.want)) {
				t.Errorf("got %+v, want the violation %q", got, x.want)
			}
		})
	}
}
