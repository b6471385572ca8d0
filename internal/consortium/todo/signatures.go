package todo

import (
	"fmt"
	"slices"

	"synod/internal/base/words"
	"synod/internal/consortium/signing"
	"synod/internal/trust/succession"
)

// signatures lists what trust files and the next recovery need. A member gets only the first of these
// tasks, because its command does the later ones too.
func (in *Input) signatures() []Task {
	s := in.Signatures
	if s == nil {
		return nil
	}
	var tasks []Task
	told := map[string]bool{}
	present := succession.Keys(s.Members) // an operator signs nothing, and keeps no record
	add := func(t Task, awaits func(Member) bool) {
		for _, m := range in.Members {
			if !told[m.Key] && slices.Contains(present, m.Key) && awaits(m) {
				t.Members = append(t.Members, m.ID)
				told[m.Key] = true
			}
		}
		tasks = append(tasks, t)
	}
	last := s.Recovery
	if last != nil && !last.Copy {
		missing := succession.Keys(last.Missing)
		text := fmt.Sprintf("Approve the last recovery: it has %s, and trust files need %d", words.Counted(last.Signed, "approval"), last.Needed)
		add(Task{Kind: KindSuccession, Text: text, Command: "trust sign"}, func(m Member) bool {
			return slices.Contains(missing, m.Key) && last.Signed < last.Needed
		})
		text = "Approve the last recovery too. A majority has done so, but older trust files may need you"
		add(Task{Kind: KindSuccession, Text: text, Command: "trust sign"}, func(m Member) bool {
			// A key that was added later has never known the lost service.
			return slices.Contains(missing, m.Key) && m.Records != nil && m.Records.Of(last.OldKey) != nil
		})
	}
	unsigned := unsignedMembers(s)
	isKeyBack := in.Undone.InsteadOfSigning() != ""
	text := "Sign the current list of members: too few members have signed the list, so trust files do not accept it"
	add(Task{Kind: KindMembers, Text: text, Command: "trust sign"}, func(m Member) bool {
		return !isKeyBack && in.isActive(m) && (m.IsRecordBehind || slices.Contains(unsigned, m.Key))
	})
	text = "Join on this machine too: this machine has not saved what a recovery needs for your key"
	add(Task{Kind: KindRecord, Text: text, Command: "member activate"}, func(m Member) bool {
		return in.isActive(m) && m.Records != nil && !hasRecord(m.Records, s)
	})
	return tasks
}

// unsignedMembers returns the keys whose signature under the present members a trust file lacks.
func unsignedMembers(s *signing.Status) []string {
	present := succession.Keys(s.Members)
	var attempts []signing.Subject // the signers of different ones do not add up
	var signers, earlier []string
	for _, subject := range s.Signed {
		switch {
		case subject.Kind == succession.KindSuccession:
		case slices.Equal(subject.Members, present):
			attempts = append(attempts, subject)
			signers = append(signers, subject.Signers...)
			earlier = append(earlier, subject.Voters...) // nobody has signed the set of the founders
		case attempts == nil:
			earlier = append(earlier, subject.Members...)
		}
	}
	// Whoever has to sign may have a newer file than the one that is stranded, or none. So without a file that
	// shows the lack, the present members who were in an earlier signed set stand for the members of that file.
	electors := slices.DeleteFunc(slices.Clone(present), func(key string) bool { return !slices.Contains(earlier, key) })
	suffices := func(a signing.Subject) bool {
		isChange := a.Kind != succession.KindMembers // a status has only those that a majority has signed
		return isChange || len(a.Signers) > len(succession.Without(electors, a.Signers))
	}
	switch {
	case s.Unproven != nil:
		electors = succession.Without(present, succession.Keys(s.Unproven.Added))
	case attempts == nil || attempts[0].Proposal == "":
		return nil // no vote has made these members, so the earlier sets may be of proposals that have failed
	case slices.ContainsFunc(attempts, suffices):
		return nil
	}
	unsigned := succession.Without(electors, signers)
	if len(unsigned) == 0 && attempts != nil {
		unsigned = succession.Without(electors, attempts[len(attempts)-1].Signers)
	}
	return unsigned
}

// hasRecord also counts the record of an earlier key, which is all that a member has after recoveries by keepers.
func hasRecord(own *signing.Records, status *signing.Status) bool {
	knows := func(key string) bool {
		record := own.Of(key)
		return record != nil && record.Consortium != nil
	}
	return knows(status.Key) || slices.ContainsFunc(status.Signed, func(s signing.Subject) bool { return knows(s.OldKey) })
}
