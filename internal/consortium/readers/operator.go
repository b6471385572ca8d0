package readers

import (
	"fmt"
	"slices"

	"synod"
)

// Verdict says whether somebody can read.
type Verdict string

// The verdicts.
const (
	No          Verdict = "no"
	WithMembers Verdict = "with_members" // it has shares, but too few
	Unknown     Verdict = "unknown"
	Yes         Verdict = "yes"
)

// worse returns the verdict that promises less.
func worse(x, y Verdict) Verdict {
	order := []Verdict{No, WithMembers, Unknown, Yes}
	return order[max(slices.Index(order, x), slices.Index(order, y))]
}

// Operator says whether the operator can read. The operator is whoever runs the nodes, together with
// each member that has ever had is_operator in its data.
type Operator struct {
	Now  Verdict `json:"now"`  // for data that is written now
	Ever Verdict `json:"ever"` // for any data
	// UpTo is the last transaction that it is known to be able to read, if Ever is Yes and Now is not.
	UpTo    synod.SeqNo `json:"up_to,omitempty"`
	Reasons []Reason    `json:"reasons"`
}

// Way is a way to the data.
type Way string

// The ways.
const (
	ByShares      Way = "shares"
	ByNodes       Way = "nodes"
	BySealing     Way = "sealing"
	ByApplication Way = "application"
)

// Reason is what the record says about one way.
type Reason struct {
	Way  Way         `json:"way"`
	Now  Verdict     `json:"now"`
	Ever Verdict     `json:"ever"`
	UpTo synod.SeqNo `json:"up_to,omitempty"` // where it ended
	Text string      `json:"text"`
}

func (r *Record) operator(sets []Shares, people *directory) Operator {
	reasons := shareReasons(sets, people)
	hadShares := len(reasons) > 0
	reasons = slices.Concat(reasons, r.nodeReasons(), r.sealingReasons(hadShares), r.applicationReasons(people))
	o := Operator{Now: Unknown, Ever: Unknown, Reasons: []Reason{}}
	if len(r.Doubts) == 0 {
		o.Now, o.Ever = No, No
		reasons = append(reasons, ruledOut(reasons, people)...)
	}
	for _, reason := range reasons {
		if len(r.Doubts) > 0 {
			reason.Now = worse(reason.Now, Unknown)
			reason.Ever = worse(reason.Ever, Unknown)
		}
		o.Now = worse(o.Now, reason.Now)
		o.Ever = worse(o.Ever, reason.Ever)
		if reason.Ever == Yes {
			o.UpTo = max(o.UpTo, reason.UpTo)
		}
		o.Reasons = append(o.Reasons, reason)
	}
	if o.Now == Yes {
		o.UpTo = 0
	}
	return o
}

// ruledOut names the ways of which a complete record has no trace.
func ruledOut(found []Reason, people *directory) []Reason {
	all := []Reason{{Way: ByNodes, Text: "Each node that got the secrets has shown evidence of confidential hardware."}}
	if people.hasOperator {
		all = append(all,
			Reason{Way: ByShares, Text: "The operator's own member has never had an encryption key or a recovery share."},
			Reason{Way: ByApplication, Text: "The operator's own member has always been hidden from applications."})
	} else {
		all = append(all, Reason{Way: ByShares, Text: "No member is marked as an operator. If a member runs the nodes, see its shares above."})
	}
	for i := range all {
		all[i].Now, all[i].Ever = No, No
	}
	return slices.DeleteFunc(all, func(x Reason) bool {
		return slices.ContainsFunc(found, func(y Reason) bool { return x.Way == y.Way })
	})
}

// shareReasons reports the newest shares that the operator can use alone, and newer ones for which it needs members.
func shareReasons(sets []Shares, people *directory) []Reason {
	var reasons []Reason
	issued := slices.DeleteFunc(slices.Clone(sets), func(s Shares) bool { return s.When != Now })
	for _, s := range append(issued, sets...) { // shares that it has say more than those that it will get
		i := slices.IndexFunc(s.Parties, func(p Party) bool { return p.Operator })
		switch {
		case i < 0:
		case s.Parties[i].weight(s.Threshold) == s.Threshold:
			return append(reasons, shareReason(s, Yes, "enough recovery shares"))
		case len(reasons) == 0:
			reasons = append(reasons, shareReason(s, WithMembers, fmt.Sprintf("%d of the %d recovery shares that are needed", s.Parties[i].Shares, s.Threshold)))
		}
	}
	if len(reasons) == 0 && len(people.operatorKeys) > 0 {
		// A host sees entries before they are committed, and can keep one from being committed.
		return []Reason{{Way: ByShares, Now: Unknown, Ever: Unknown, Text: "The operator's own member has had an encryption key. " +
			"No share for that member is recorded, but the operator may have got a share in a transaction that was rolled back."}}
	}
	return reasons
}

func shareReason(s Shares, v Verdict, what string) Reason {
	reason := Reason{Way: ByShares, Now: v, Ever: v}
	switch s.When {
	case Now:
		reason.Text = fmt.Sprintf("The operator holds %s to open all data.", what)
	case OnceActive:
		reason.Text = fmt.Sprintf("With the next shares, the operator gets %s to open all data.", what)
	case Earlier:
		reason.Now = No
		reason.UpTo = s.OpensUpTo
		reason.Text = fmt.Sprintf("The operator once got %s to open the data up to transaction %d. These shares stay in the ledger.", what, s.OpensUpTo)
	}
	return reason
}

// reasons returns the reason for a period, if there was one. ended follows the number of its last transaction.
func (p period) reasons(way Way, v Verdict, lasts, ended string) []Reason {
	switch {
	case p.Now:
		return []Reason{{Way: way, Now: v, Ever: v, Text: lasts}}
	case p.Last > 0:
		return []Reason{{Way: way, Now: No, Ever: v, UpTo: p.Last, Text: fmt.Sprintf("Up to transaction %d, %s", p.Last, ended)}}
	}
	return nil
}

func (r *Record) nodeReasons() []Reason {
	virtual := r.VirtualNodes.reasons(ByNodes, Yes,
		"Virtual nodes have had the service's keys. Whoever runs such a node can read its memory.",
		"virtual nodes had the service's keys. Whoever ran them could read their memory.")
	if r.VirtualNodes.Now {
		return virtual
	}
	allowed := r.VirtualAllowed.reasons(ByNodes, Unknown,
		"The join policy allows virtual nodes, whose memory the host can read.",
		"the join policy allowed virtual nodes, whose memory the host can read.")
	other := r.OtherNodes.reasons(ByNodes, Unknown,
		"Nodes whose evidence Synod cannot check, such as that of Intel SGX, have had the service's keys.",
		"nodes whose evidence Synod cannot check, such as that of Intel SGX, had the service's keys.")
	return slices.Concat(virtual, allowed, other)
}

func (r *Record) sealingReasons(hadShares bool) []Reason {
	switch {
	case r.Sealing.Now && r.VirtualNodes.Now:
		return []Reason{{
			Way: BySealing, Now: Yes, Ever: Yes,
			Text: "Nodes have been allowed to seal the secrets. Whoever has a virtual node's sealed files needs no share.",
		}}
	case hadShares:
		return r.Sealing.reasons(BySealing, Unknown,
			"Nodes have been allowed to seal the secrets. So the host may be able to resume an earlier state, in which its shares count.",
			"nodes were allowed to seal the secrets. So the host may have resumed an earlier state, in which its shares counted.")
	}
	return r.Sealing.reasons(BySealing, No,
		"Nodes have been allowed to seal the secrets. The host cannot open these files, but can resume an earlier state with the members of that time.",
		"nodes were allowed to seal the secrets. Sealed files are as safe as the nodes that wrote them.")
}

func (r *Record) applicationReasons(people *directory) []Reason {
	var visible period
	for id, m := range r.Members {
		if people.isOperator(id, m.holder()) {
			visible.Now = visible.Now || m.Visible.Now
			visible.Last = max(visible.Last, m.Visible.Last)
		}
	}
	return visible.reasons(ByApplication, Unknown,
		"Applications see the operator as a member, so the operator can read what they show to members. The ledger records no reads.",
		"applications saw the operator as a member, so the operator could read what they showed to members. The ledger records no reads.")
}
