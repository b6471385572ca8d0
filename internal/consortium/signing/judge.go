package signing

import (
	"cmp"
	"slices"

	"synod"
	"synod/internal/base/holders"
	"synod/internal/consortium/recovery"
	"synod/internal/store/founding"
	"synod/internal/trust/evidence"
	"synod/internal/trust/succession"
)

// State is a member's trusted state.
type State struct {
	// Seen returns what the member has seen of a key. Without it, the member has seen nothing.
	Seen func(key string) (*recovery.Seen, error)
	// Rows returns the saved rows of a group of tables that have a digest, or none. It only puts changes into words, and may be nil.
	Rows func(group, digest string) []founding.Row
}

// Facts is all that a caller has of its own. Nothing in it may come from the service or its host.
type Facts struct {
	// Known needs its Key. Judge adds what the other fields say.
	recovery.Known
	State
	// Records has those of the lost service, for all who act. File is their trust file, or nil.
	Records []*Record
	File    *evidence.Policy
	// Options has the code that may recover the service.
	evidence.Options
}

// Judge builds the input of the review, and is its only caller. So a command, a keeper, a browser and the operator member
// cannot differ in what they compare. node serves who has access, and the rows of changed tables. It may be nil
// for a caller without State.Rows who approves nothing, or knows no removals.
func Judge(node *evidence.Gatherer, offer *recovery.Offer, f Facts) (*recovery.Verdict, error) {
	known := f.Known
	known.Floors = slices.Clone(known.Floors)
	for _, r := range f.Records {
		known.Floors = append(known.Floors, r.Floor())
		known.Hardware = known.Hardware || r.Hardware
	}
	file := consortiumOf(f.File)
	if file != nil {
		known.Floors = append(known.Floors, fileFloor(f.File))
	}
	err := known.Recall(offer, f.seen)
	if err != nil {
		return nil, err
	}
	known.Accepted = slices.Concat(known.Accepted, acceptedByAll(known.Seen[offer.Key], known.Members))
	if cmp.Or(known.Seen[known.Key], &recovery.Seen{}).Anchor == nil { // following signatures takes time
		known.Earlier = earlierKeys(known.Key, f.Records, file, offer.Messages)
	}
	if node != nil && known.HasRemovals() {
		var answer founding.Answer
		err = getJSON(node, "/node/founding?rows="+holders.Group, &answer)
		offer.Holders = answer.Holders
	}
	if err != nil {
		return nil, err
	}
	verdict := recovery.Review(offer, known, f.Options)
	return verdict, f.nameDifferences(node, verdict)
}

func (s State) seen(key string) (*recovery.Seen, error) {
	if s.Seen == nil {
		return &recovery.Seen{}, nil
	}
	return s.Seen(key)
}

// Floor returns what each recovery of a record's service must contain.
func (r *Record) Floor() recovery.Floor {
	floor := recovery.NewFloor(r.lastKey(), r.Root.TxID, "which you have recorded")
	for _, k := range r.Keys[:len(r.Keys)-1] {
		if !k.Abandoned {
			floor.Before = append(floor.Before, k.Fingerprint)
		}
	}
	return floor
}

func fileFloor(file *evidence.Policy) recovery.Floor {
	return recovery.NewFloor(file.Service[0].Value, file.Consortium.Floor.TxID, "which your trust file demands")
}

// acceptedByAll returns the findings that each of the members has accepted.
func acceptedByAll(seen *recovery.Seen, members []synod.MemberID) []string {
	if len(members) == 0 {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(seen.Accepted[members[0]]), func(id string) bool {
		return slices.ContainsFunc(members, func(m synod.MemberID) bool { return !slices.Contains(seen.Accepted[m], id) })
	})
}

// earlierKeys returns the value of recovery.Known.Earlier.
func earlierKeys(key string, records []*Record, file *succession.Consortium, messages [][]byte) []string {
	var keys []string
	signers := []*succession.Consortium{file}
	for _, r := range records {
		signers = append(signers, r.Consortium)
		if r.index(key) >= 0 {
			keys = append(keys, r.Floor().Before...)
		}
	}
	for _, c := range signers {
		keys = append(keys, replacedBy(key, c, messages)...)
	}
	return keys
}

// replacedBy returns the keys from which the signatures of a consortium lead to one. c may be nil.
func replacedBy(key string, c *succession.Consortium, messages [][]byte) []string {
	if c == nil {
		return nil
	}
	chain, err := c.Follow(messages)
	if err != nil {
		return nil
	}
	proven, err := chain.Key(key)
	if err != nil {
		return nil
	}
	return proven.Replaces
}
