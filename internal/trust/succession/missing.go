package succession

import "slices"

// Missing returns how many more of these members must sign for a majority behind a succession to a key,
// and who has not signed. It serves to remind them. Verifiers use Follow, with the members of their own file.
func Missing(messages [][]byte, key string, members []Member) (needed int, unsigned []Member) {
	agreements := map[string]agreement{}
	var subjects []string
	for _, message := range messages {
		s, err := Parse(message)
		if err != nil || s.Kind != KindSuccession || s.Identity.Fingerprint() != key {
			continue
		}
		subject := s.Subject()
		if agreements[subject] == nil {
			subjects = append(subjects, subject)
		}
		agreements[subject] = append(agreements[subject], s)
	}
	keys := Keys(members)
	everybody := &Consortium{Members: members, Threshold: len(keys)}
	var most []*Signed
	for _, subject := range subjects {
		signers, _ := agreements[subject].signedBy(electorate{members: keys}, everybody)
		if len(signers) > len(most) {
			most = signers
		}
	}
	for _, m := range members {
		if !slices.ContainsFunc(most, func(s *Signed) bool { return s.SignerKey == m.Key }) {
			unsigned = append(unsigned, m)
		}
	}
	majority := new(Consortium{Members: members}).needed(electorate{keys, Admitted(messages, members)}, most)
	return max(majority-len(most), 0), unsigned
}
