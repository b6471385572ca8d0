package statuscmd

import (
	"context"
	"errors"
	"slices"

	"synod/internal/consortium/todo"
	"synod/internal/member/records"
	"synod/internal/member/state"
	"synod/internal/trust/succession"
)

// saveAnchor does what each command that signs does at its end. A member whose vote was not the deciding
// one would otherwise first meet the result in a recovery, where it looks like a forged ledger.
func (s *survey) saveAnchor(ctx context.Context) {
	if s.conn.Conflict() != nil || !slices.ContainsFunc(s.report.You, func(who person) bool { return who.Status == active }) {
		return
	}
	err := s.env.State().Refresh(ctx, s.client)
	if err != nil {
		s.warn("%s", state.NotSaved(err))
	}
}

// checkRecords reads what members have signed, and the user's records, which it then moves on.
func (s *survey) checkRecords(ctx context.Context) error {
	policy, err := s.conn.ReadPolicy()
	if err != nil {
		return err
	}
	renewed, err := s.conn.RenewedPolicy()
	if err != nil {
		return err
	}
	status, err := records.Status(ctx, s.client, renewed)
	if err != nil {
		return err
	}
	if status.Outdated != "" && status.Unproven == nil { // see warnOfUnsigned
		s.warn("%s", status.Outdated)
	}
	s.env.State().MarkCopy(status)
	s.known.Signatures = status
	var failures error
	for i, who := range s.report.You {
		if !who.isAmong(status.Members) { // an operator keeps no record
			continue
		}
		own, err := s.env.State().Records(who.key)
		if err != nil {
			failures = errors.Join(failures, err)
			continue
		}
		if s.env.State() != "" {
			s.report.You[i].records = own
		}
		if s.conn.Conflict() != nil {
			continue // a record that follows a recovery counts as consent to its loss
		}
		member := records.Member{State: s.env.State(), Client: s.client, ID: who.ID, Policy: policy}
		unproven, err := member.Follow(ctx)
		s.report.You[i].isRecordBehind = unproven != nil
		if err != nil {
			s.warn("the saved state of %s was not updated: %s", who.Name, causeOf(err))
		}
	}
	return failures
}

// warnOfUnsigned says that the present members lack signatures, unless the to-do list does, or a removed key is among them.
func (s *survey) warnOfUnsigned() {
	status := s.known.Signatures
	isListed := slices.ContainsFunc(s.report.Waiting, func(t task) bool { return t.Kind == todo.KindMembers })
	if status != nil && status.Unproven != nil && !isListed && s.known.Undone.InsteadOfSigning() == "" {
		s.warn("your trust file does not accept the current list of members, because too few members have signed the list: %s", status.Remedy)
	}
}

func (who person) isAmong(members []succession.Member) bool {
	return slices.Contains(succession.Keys(members), who.key)
}
