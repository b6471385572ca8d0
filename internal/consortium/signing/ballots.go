package signing

import (
	"encoding/hex"
	"errors"
	"fmt"
	"time"

	"synod"
	"synod/internal/consortium/majority"
	"synod/internal/crypto/merkle"
	"synod/internal/store/founding"
	"synod/internal/trust/evidence"
	"synod/receipt"
)

const (
	// The node has to read its ledger since the member's anchor. Past one of these limits, the changes stay in doubt.
	ballotsTime     = 45 * time.Second
	ballotsPagesMax = 512
	// busyMax is the number of times that a request is repeated, because the node reads for one member at a time.
	busyMax = 10
)

// ballotReader gets a node's ballots for package majority.
type ballotReader struct {
	node *evidence.Gatherer
	rows func(group, digest string) []founding.Row

	ledger   *founding.Previous
	deadline time.Time
	pages    int
	failure  error
}

// explain is recovery.Known.Explain. A host can withhold the ballots.
func (b *ballotReader) explain(q majority.Question) *majority.Answer {
	rows := majority.Rows{}
	for _, group := range founding.VotedGroups {
		rows.Add(group, b.rows(group, q.Anchors[0].Tables.Of(group)))
	}
	b.ledger = q.Ledgers[len(q.Ledgers)-1]
	b.deadline = time.Now().Add(ballotsTime)
	var answer *majority.Answer
	answer, b.failure = majority.Explain(q, rows, majority.Source{Page: b.page, RootAt: b.rootAt})
	return answer
}

func (b *ballotReader) get(path string, out any) error {
	if b.pages > ballotsPagesMax || time.Now().After(b.deadline) {
		return errors.New("the ledger since the anchor is too long")
	}
	err := getJSON(b.node, path, out)
	for attempt := 1; attempt <= busyMax && synod.HasStatus(err, statusUnavailable) && !lacksLedgerFile(err); attempt++ {
		err = getJSON(b.node, fmt.Sprintf("%s&attempt=%d", path, attempt), out) // a Gatherer keeps the response to each path
	}
	return err
}

func (b *ballotReader) page(after, to synod.SeqNo) (*founding.Ballots, error) {
	b.pages++
	page := &founding.Ballots{}
	return page, b.get(fmt.Sprintf("/node/ballots?after=%d&to=%d", after, to), page)
}

// rootAt proves each root against the one in the founding statement.
func (b *ballotReader) rootAt(size, count synod.SeqNo) (root [32]byte, claimed [][32]byte, err error) {
	whole := b.ledger.Last.SeqNo + 1
	var out struct {
		Proof   receipt.ConsistencyProof `json:"proof"`
		Earlier []byte                   `json:"earlier"`
	}
	if size == whole {
		_, err = hex.Decode(root[:], fmt.Appendf(nil, "%.64s", b.ledger.Root))
		return root, nil, err
	}
	err = b.get(fmt.Sprintf("/node/consistency?from=%d&to=%d&earlier=%d", size, whole, count), &out)
	if err != nil {
		return root, nil, err
	}
	earlier, newer, ok := merkle.Consistency(out.Proof).Roots(uint64(size), uint64(whole))
	if !ok || hex.EncodeToString(newer[:]) != b.ledger.Root {
		return root, nil, fmt.Errorf("the node does not prove its history up to transaction %d", size)
	}
	for rest := out.Earlier; len(rest) >= len(root); rest = rest[len(root):] {
		claimed = append(claimed, [32]byte(rest))
	}
	return earlier, claimed, nil
}
