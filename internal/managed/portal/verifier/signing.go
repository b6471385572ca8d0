//go:build js && wasm

package main

import (
	"fmt"

	"synod"
	"synod/internal/consortium/majority"
	"synod/internal/consortium/recovery"
	"synod/internal/consortium/signing"
	"synod/internal/store/founding"
	"synod/receipt"
)

// signer is what the browser knows for one member's decision.
type signer struct {
	fileWithCode
	Service string `json:"service"` // the pinned certificate
	Network string `json:"network"`
	Member  string `json:"member"`
	Records []byte `json:"records"`
}

// input names a service by its network. The managed service chooses addresses, but not the name of a pin.
func (s *signer) input() (signing.Input, error) {
	policy, err := s.policy()
	return signing.Input{Service: s.Service, Address: s.Network, Member: s.Member, Records: s.Records, Policy: policy}, err
}

type reviewInput struct {
	judgement
	Service string `json:"service"` // the reported certificate
	Known   struct {
		recovery.Known
		Seen allSeen `json:"seen"`
	} `json:"known"`
	Rows savedRows `json:"rows"`
}

func review(r *round, in reviewInput) (*recovery.Verdict, error) {
	o, err := in.options()
	if err != nil {
		return nil, err
	}
	offer, err := signing.ReadOffer(&r.Gatherer, in.Service)
	if err != nil {
		return nil, err
	}
	known := in.Known.Known
	if known.Key != "" {
		known.Lineage = append(known.Lineage, known.Key)
	}
	if len(known.Lineage) == 0 { // a network that was restored under a new name has the shares of another one
		known.Lineage = offer.Path()
	}
	// The review demands the browser's state of each key in the ledger's history, whichever the node names.
	// But no code may get a share of hardware on the node's word.
	if known.Key == "" && offer.Ledger() != nil && !o.Policy.NamesCode() {
		known.Key = offer.Ledger().ServiceKey
	}
	return signing.Judge(&r.Gatherer, offer, signing.Facts{Known: known, State: stateOf(in.Known.Seen, in.Rows), Options: o})
}

// savedRows has the rows that the browser knows, by group. Package signing compares them with their digests.
type savedRows map[string]struct {
	Rows []founding.Row `json:"rows"`
}

// stateOf reads the browser's trusted state, which a page passes as a whole.
func stateOf(all allSeen, saved savedRows) signing.State {
	return signing.State{
		Seen: func(key string) (*recovery.Seen, error) { return all.seenOf(key), nil },
		Rows: func(group, _ string) []founding.Row { return saved[group].Rows },
	}
}

// settles is for an approval of 0.5.0, which has its doubts, but not Verdict.Settles.
func settles(_ *round, doubts []recovery.Finding) ([]string, error) {
	return recovery.Settles(doubts), nil
}

type progressInput struct {
	Progress recovery.Progress `json:"progress"`
	Member   synod.MemberID    `json:"member"`
}

func nextStep(_ *round, in progressInput) (recovery.Step, error) {
	return in.Progress.Next(in.Member), nil
}

type successionInput struct {
	signer
	Previous   string              `json:"previous"`
	Seen       allSeen             `json:"seen"`
	Rows       savedRows           `json:"rows"`
	Root       *receipt.SignedRoot `json:"root"` // the newest that the browser has verified
	RootKey    string              `json:"rootKey"`
	AcceptLoss uint64              `json:"acceptLoss"`
	// Accepted has the Settles of the verdict that the member has accepted for its vote or its share.
	Accepted        []string `json:"accepted"`
	AcceptChanges   string   `json:"acceptChanges"`
	ReplaceOriginal bool     `json:"replaceOriginal"`
}

func succeed(r *round, in successionInput) (*signing.Output, error) {
	input, err := in.input()
	if err != nil {
		return nil, err
	}
	out, err := signing.Succeed(&r.Gatherer, input, signing.Recovery{
		Previous: in.Previous, State: stateOf(in.Seen, in.Rows), Read: in.Root, ReadKey: in.RootKey, AcceptLoss: in.AcceptLoss,
		Accepted: in.Accepted, AcceptChanges: in.AcceptChanges, ReplaceOriginal: in.ReplaceOriginal,
	})
	if err != nil {
		return nil, err
	}
	if len(out.Replaces) > 0 {
		text := fmt.Sprintf("this is a copy of the network %s, whose clients a signature would lead here", out.Replaces[0].Address)
		return nil, &signing.Error{Reason: signing.ReasonCopy, Message: text}
	}
	return out, nil
}

type voteInput struct {
	signer
	ProposalID string `json:"proposalId"`
	Proposal   string `json:"proposal"`
	// Settings says which code a withdrawn release has.
	Settings []founding.Row `json:"settings"`
}

func vote(r *round, in voteInput) (*signing.Output, error) {
	input, err := in.input()
	if err != nil || !signing.NeedsSigning([]byte(in.Proposal)) {
		return &signing.Output{}, err
	}
	return signing.Vote(&r.Gatherer, input, in.ProposalID, []byte(in.Proposal))
}

func voteFor(_ *round, in voteInput) (*recovery.Vote, error) {
	settings := majority.Rows{}
	settings.Add(founding.GroupSettings, in.Settings)
	return recovery.VoteFor(in.ProposalID, []byte(in.Proposal), settings), nil
}

type confirmation struct {
	signer
	Digest string `json:"digest"`
}

func confirmMembers(r *round, in confirmation) (*signing.Output, error) {
	input, err := in.input()
	if err != nil {
		return nil, err
	}
	return signing.Confirm(&r.Gatherer, input, in.Digest)
}

type statusInput struct {
	Service   string `json:"service"`
	TrustFile []byte `json:"trustFile"`
}

func readStatus(r *round, in statusInput) (*signing.Status, error) {
	if in.TrustFile == nil {
		return signing.ReadStatus(&r.Gatherer, in.Service, nil, nil)
	}
	policy, err := parseTrustFile(in.TrustFile)
	if err != nil {
		return nil, err
	}
	return signing.ReadStatus(&r.Gatherer, in.Service, policy, nil)
}
