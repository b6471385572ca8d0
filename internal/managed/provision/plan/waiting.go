package plan

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"synod/internal/managed/model"
	"synod/internal/store/tables"
)

const (
	// refusalAfter is when a keeper's refusal counts. An earlier report may be from before the candidate was ready.
	refusalAfter = 15 * time.Second
	// ReportWithin is how long keepers may take to report on a new service, or on a change of its rules.
	ReportWithin = time.Minute
)

// LacksSuccession reports whether members can and should sign the key of a recovered service.
func (o *Observed) LacksSuccession() bool {
	return o.Trust != nil && o.Trust.Succession.owed(o.MayBeCopy)
}

// need returns what a recovery needs of members now, as in model.Waiting.For, or "".
func (o *Observed) need() string {
	s := o.Service
	switch {
	case s.CannotOpen != "":
		return ""
	case s.Status == tables.ServiceRecovering && !s.Resumes && !o.operatorReopens():
		return model.WaitingForVotes
	case s.Status == tables.ServiceWaitingForRecoveryShares && !s.SharesEnough && !s.needsNoShares():
		return model.WaitingForShares
	case o.LacksSuccession():
		return model.WaitingForSuccessions
	}
	return ""
}

func (o *Observed) operatorReopens() bool {
	return o.Service.OperatorHolds && o.Service.Holders == 1 && !o.OpenRefused && !o.membersDecideCode()
}

// needsNoShares reports whether sealed secrets or the operator's share stand in for those of members.
func (s Service) needsNoShares() bool {
	return (s.Resumes && s.ShareSent) || (s.OperatorHolds && s.Threshold <= 1)
}

// Waiting returns for whom a recovery waits, or nil.
func (o *Observed) Waiting() *model.Waiting {
	last := o.Waited
	if last != nil && last.Candidate != o.Service.Key {
		last = nil
	}
	if o.Service.Primary == "" || (o.Service.Status == tables.ServiceOpen && o.Trust == nil) {
		return last // a failed request has not ended the wait
	}
	w := &model.Waiting{For: o.need(), Candidate: o.Service.Key, Since: o.Now.UTC()}
	if w.For == "" {
		return nil
	}
	sameNeed := last != nil && last.For == w.For
	if sameNeed && !last.Since.After(o.Now) { // after the clock was set back, the wait begins again
		w.Since = last.Since
	}
	// People who were called stay so, or they would get one notification after another.
	keepersReady := o.Members != nil && o.Members.Ready
	called := last != nil && last.People && (sameNeed || !keepersReady)
	w.People = called || !o.keepersAct(o.Now.Sub(w.Since))
	w.Members = o.awaited(w.For)
	w.Command = o.approveCommand()
	w.Message = o.describeWait(w)
	return w
}

// keepersAct reports whether keepers can still be expected to do what the service has waited for so long.
func (o *Observed) keepersAct(waited time.Duration) bool {
	switch {
	case o.MayBeCopy:
		return false
	case o.Members == nil:
		return o.HadKeepers && waited < model.KeepersTime
	case o.Members.Ready:
		return waited < model.KeepersTime
	case o.Members.Expected:
		return waited < ReportWithin
	}
	return o.Members.SetUp && waited < refusalAfter
}

// awaited returns the members who have not done their part.
func (o *Observed) awaited(need string) []model.MemberStatus {
	if o.Members == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(o.Members.All), func(m model.MemberStatus) bool {
		switch need {
		case model.WaitingForVotes:
			return slices.Contains(o.Members.Voted, m.ID)
		case model.WaitingForShares:
			return !slices.Contains(o.Service.SharesMissing, m.ID)
		}
		return !slices.Contains(o.Trust.Succession.UnsignedIDs, m.ID)
	})
}

// tasks has the words for each need.
var tasks = map[string]string{
	model.WaitingForVotes:       "vote to open the recovered service",
	model.WaitingForShares:      "send their recovery shares",
	model.WaitingForSuccessions: "sign the succession, without which clients with a trust file refuse the recovered service",
}

// approveCommand names the new key where the operator does not vouch for it.
func (o *Observed) approveCommand() string {
	command := "synod recovery approve --as MEMBER --url " + cmp.Or(o.Address, "URL")
	if o.MayBeCopy || o.MissingOperator != nil {
		command += " --fingerprint " + o.Service.Key
	}
	return command
}

func (o *Observed) describeWait(w *model.Waiting) string {
	text := "members " + tasks[w.For]
	if !w.People {
		text = "the members' keepers " + tasks[w.For]
	}
	if o.MayBeCopy && w.For != model.WaitingForSuccessions {
		// Without the flag, members' commands would sign the copy as the successor of the original.
		text += ", with --copy if the original network stays in use"
	}
	if len(w.Members) > 0 {
		text += "; waiting for " + w.Names()
	}
	var reasons []string
	for _, m := range w.Members {
		if m.HasKeeper && m.Reason != "" && !o.MayBeCopy {
			reasons = append(reasons, m.Reason)
		}
	}
	if len(reasons) > namesMax {
		reasons = append(reasons[:namesMax], fmt.Sprintf("and %d more", len(reasons)-namesMax))
	}
	return strings.Join(append([]string{text}, reasons...), "; ")
}

// waitForMembers plans the wait of a recovering service for keepers or people.
func (p *planner) waitForMembers(reason string) {
	w := p.o.Waiting()
	s := Step{Kind: StepWait, Ordinal: -1, Reason: model.ReasonKeepers, Message: w.Message, Background: p.o.Restored}
	if w.People {
		s.Kind = StepWaitMembers
		s.Reason = reason
		s.Message += " (" + w.Command + ")"
	}
	p.add(s)
}
