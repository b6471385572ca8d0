package gov

import (
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"time"

	"synod"
	"synod/app"
	"synod/internal/base/holders"
	"synod/internal/crypto/cose"
	"synod/internal/crypto/identity"
	"synod/internal/store/tables"
)

// A restore brings back removed users. If a member proposes their removal with "suspend": true, nodes refuse them while
// that proposal is open. The node does this itself, because a restored service has the constitution of its backup.
// The same holds for ended permits, except that the application looks up their suspensions.
//
// One member can thus shut out any user. So it can do that only around a recovery, with one proposal, and until a
// majority has voted against. An operator cannot do it at all.

// suspendAfterOpening is the time that a member has whom the others have not waited for.
const suspendAfterOpening = 7 * 24 * time.Hour

// suspensions has the rows of tables.Suspensions.
type suspensions map[string][]holders.Suspension

func readSuspensions(tx app.Tx) (suspensions, error) {
	all := suspensions{}
	err := tables.EachJSON(tx, tables.Suspensions, func(key string, list []holders.Suspension) bool {
		all[key] = list
		return true
	})
	return all, err
}

func (all suspensions) has(matches func(holders.Suspension) bool) bool {
	return slices.ContainsFunc(slices.Concat(slices.Collect(maps.Values(all))...), matches)
}

// removedBy returns the users and permits whose access a proposal sets, by their keys in the table, with the roles that they keep.
func removedBy(body []byte) map[string][]string {
	actions, _ := tables.ProposedActions(body) // a constitution may define another format
	removed := map[string][]string{}
	for _, a := range actions {
		var args map[string]json.RawMessage // a struct would also match "USER_ID", which a constitution ignores
		var user, permit string
		var roles []string
		_ = json.Unmarshal(a.Args, &args) // the user then stays ""
		_ = json.Unmarshal(args["user_id"], &user)
		_ = json.Unmarshal(args["id"], &permit)
		err := json.Unmarshal(args["roles"], &roles)
		switch {
		case a.Name == holders.EndPermit && permit != "":
			removed[holders.PermitKey(permit)] = nil
		case user == "":
		case a.Name == "remove_user":
			removed[holders.UserKey(user)] = nil
		case a.Name == "set_ledger_user" && err == nil:
			removed[holders.RolesKey(user)] = roles
		}
	}
	return removed
}

// suspend records the users of a new proposal. If its member may not suspend them, the proposal is an ordinary one.
func (g *gov) suspend(tx app.Tx, p *proposal) error {
	var fields map[string]json.RawMessage
	_ = json.Unmarshal(p.body, &fields) // as above
	member := string(p.info.ProposerID)
	if string(fields["suspend"]) != "true" || !voters(tx)[member] {
		return nil
	}
	service, status, err := serviceOf(tx)
	if err != nil {
		return err
	}
	all, err := readSuspensions(tx)
	if err != nil {
		return err
	}
	isRecovering := status == tables.ServiceRecovering || status == tables.ServiceWaitingForRecoveryShares
	isRepeated := all.has(func(s holders.Suspension) bool { return s.Member == member && s.Service == service })
	if !isRecovering && (isRepeated || !g.wasJustRecovered(tx)) {
		return nil
	}
	for key, list := range all {
		all[key] = slices.DeleteFunc(list, func(s holders.Suspension) bool {
			return s.Member == member || (s.Service != service && !s.IsInForce(tx))
		})
	}
	for key, keeps := range removedBy(p.body) {
		all[key] = append(all[key], holders.Suspension{Member: member, Service: service, Proposal: p.id, Keeps: keeps})
	}
	for _, key := range sortedKeys(all) {
		if len(all[key]) == 0 {
			tx.Delete(tables.Suspensions, []byte(key))
			continue
		}
		err = errors.Join(err, tables.PutJSON(tx, tables.Suspensions, []byte(key), all[key]))
	}
	return err
}

func serviceOf(tx app.Tx) (key string, status tables.ServiceStatus, err error) {
	info, _, err := tables.GetJSON[tables.ServiceInfo](tx, tables.Service, tables.UnitKey())
	if err != nil {
		return "", "", err
	}
	cert, err := identity.ParseCertPEM([]byte(info.Cert))
	if err != nil {
		return "", "", err
	}
	return identity.ServiceKID(cert.PublicKey), info.Status, nil
}

// wasJustRecovered takes the time from the endorsement of the previous key, which the opening has signed.
func (g *gov) wasJustRecovered(tx app.Tx) bool {
	row, _, err := tables.GetJSON[tables.COSEEndorsement](tx, tables.ServiceEndorsement, tables.UnitKey())
	if err != nil || row.EndorsementEpochEnd == nil {
		return false
	}
	e, _, err := cose.ParseEndorsement(row.Endorsement)
	return err == nil && (g.auditing() || g.now().Sub(time.Unix(e.IssuedAt, 0)) < suspendAfterOpening)
}

// voters has each member, with true for those who are active and no operators.
func voters(tx app.Tx) map[string]bool {
	all := map[string]bool{}
	tx.ForEach(tables.Members, func(id, row []byte) bool {
		var info tables.MemberInfo
		err := json.Unmarshal(row, &info)
		all[string(id)] = err == nil && tables.IsVoter(info.Status, info.MemberData)
		return true
	})
	return all
}

// resolveSuspension corrects the constitution's result for a proposal that suspends users. Most constitutions never
// reject one. Others do so for a single ballot, which may be that of a member who has returned with the restore.
func resolveSuspension(tx app.Tx, p *proposal, votes []vote, state tables.ProposalState) tables.ProposalState {
	all, _ := readSuspensions(tx) // an unreadable row suspends nobody
	if state == tables.ProposalAccepted || !all.has(func(s holders.Suspension) bool { return s.Proposal == p.id }) {
		return state
	}
	count, against := 0, 0
	for id, hasVote := range voters(tx) {
		if hasVote {
			count++
		}
		if hasVote && slices.Contains(votes, vote{MemberID: synod.MemberID(id)}) {
			against++
		}
	}
	switch {
	case against*2 > count:
		return tables.ProposalRejected
	case against*2 < count && len(p.info.Ballots) > 0: // before any ballot, the constitution has refused the proposer
		return tables.ProposalOpen
	}
	return state
}

// guardSuspensions returns the step that follows an accepted proposal. Many actions drop all other proposals, also some
// that an operator passes alone. That must not let suspended users in, so the step opens their proposals again.
func guardSuspensions(tx app.Tx, accepted *proposal) (after func() error) {
	all, _ := readSuspensions(tx) // as above
	if len(all) == 0 {
		return func() error { return nil }
	}
	decided := removedBy(accepted.body)
	isNeeded := map[string]bool{} // by open proposal
	for key, list := range all {
		_, isDecided := decided[key]
		for _, s := range list {
			if s.IsInForce(tx) {
				isNeeded[s.Proposal] = isNeeded[s.Proposal] || !isDecided || !includes(s.Keeps, decided[key])
			}
		}
	}
	constitution, _ := tx.Get(tables.Constitution, tables.UnitKey())
	before := voters(tx)
	return func() (err error) {
		now, _ := tx.Get(tables.Constitution, tables.UnitKey())
		left := voters(tx)
		// Only a new ballot makes a node count again, and those who have voted could send none.
		hasLostVoter := slices.ContainsFunc(sortedKeys(before), func(id string) bool { return before[id] && !left[id] })
		keepsBallots := slices.Equal(constitution, now) && !hasLostVoter
		for _, id := range sortedKeys(isNeeded) {
			err = errors.Join(err, settleSuspension(tx, id, isNeeded[id], keepsBallots))
		}
		for _, key := range sortedKeys(decided) {
			if all[key] != nil && !slices.ContainsFunc(all[key], func(s holders.Suspension) bool { return !includes(s.Keeps, decided[key]) }) {
				tx.Delete(tables.Suspensions, []byte(key))
			}
		}
		return err
	}
}

// includes reports whether roles allow all that others do.
func includes(roles, others []string) bool {
	return slices.Equal(holders.Implied(roles), holders.Implied(slices.Concat(roles, others)))
}

// settleSuspension drops a proposal that another one has carried out, or whose member has left. It keeps any other open.
func settleSuspension(tx app.Tx, id string, isNeeded, keepsBallots bool) error {
	p, err := loadProposal(tx, id)
	if err != nil || p == nil {
		return err
	}
	members := voters(tx)
	switch {
	case !isNeeded || !members[string(p.info.ProposerID)]:
		p.info.State = tables.ProposalDropped
	case p.info.State == tables.ProposalOpen && keepsBallots:
		return nil
	default: // see DropOpen for the ballots
		p.info.State = tables.ProposalOpen
		maps.DeleteFunc(p.info.Ballots, func(m synod.MemberID, _ string) bool { return !keepsBallots || !members[string(m)] })
	}
	return p.store(tx)
}
