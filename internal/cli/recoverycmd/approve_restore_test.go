package recoverycmd

import (
	"testing"

	"synod/internal/consortium/signing"
	"synod/internal/member/candidate"
	"synod/internal/trust/succession"
)

// A member has signed a restore, and has ended the command before the hosts joined. That service is now the original.
func TestAnUnfinishedApprovalOfLongAgoIsNotTheNextRestore(t *testing.T) {
	a := &approveCommand{attempt: &attempt{result: approval{ServiceKey: "restored"}}}
	record := &signing.Record{Successions: []succession.Statement{{}}}
	for _, lately := range []bool{true, false} {
		got := a.hasYetToApprove(candidate.Signatures{ByMembers: true, Lately: lately}, record, true)
		if got != lately {
			t.Errorf("signed lately: %t, but taken for the restore: %t", lately, got)
		}
	}
}
