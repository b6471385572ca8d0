package trust

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"synod/internal/crypto/trusted"
	"synod/internal/store/tables"
	"synod/internal/trust/succession"
	"synod/receipt"
)

// identifyByMembers is identify for a trust file. The node's key is the file's, or members have signed
// its succession.
func (c *check) identifyByMembers() (*Trusted, *Error) {
	if slices.Contains(c.previous, c.key) {
		return nil, c.replaced()
	}
	if c.in.Pinned != "" && !c.trusted.HasKey(c.key) {
		return nil, c.changed("a pinned certificate follows no recovery, but the trust file alone would")
	}
	t := &Trusted{
		ServiceCertificate: c.certificate(), Fingerprint: c.key,
		Matched: c.trusted[0].Fingerprint(), Previous: append([]string{}, c.previous...),
	}
	if c.in.Linked && c.remembered != nil && c.remembered.Fingerprint() == c.key {
		return t, nil
	}
	if c.status == tables.ServiceRecovering || c.status == tables.ServiceWaitingForRecoveryShares {
		return nil, c.notOpen() // such a node shows no root, even if it resumes with the file's key
	}
	if c.repinned { // a trust file must not make the pin accept more
		_, refusal := c.follow(trusted.List{*c.remembered})
		if refusal != nil || c.waits() {
			return nil, refusal
		}
	}
	key, refusal := c.successor()
	if key == nil {
		return nil, refusal
	}
	c.signed = key
	left := key.Replaces
	t.Recovered = len(left) > 0
	if c.remembered != nil {
		// The state's key needs no proof of its own: the caller demands that the history extends the state's root.
		t.Recovered = c.remembered.Fingerprint() != c.key
		if t.Recovered && !slices.Contains(left, c.remembered.Fingerprint()) {
			left = append([]string{c.remembered.Fingerprint()}, left...)
		}
	}
	for _, old := range left {
		if !slices.Contains(t.Previous, old) {
			t.Previous = append(t.Previous, old)
		}
	}
	return t, nil
}

// successor returns the node's key, if it follows from the trust file.
func (c *check) successor() (*succession.Key, *Error) {
	var messages [][]byte
	if !c.listed.HasKey(c.key) {
		body, err := c.node.Get(succession.Path)
		if c.waits() {
			return nil, nil
		}
		if err == nil {
			messages, err = succession.ParseList(body)
		}
		if err != nil {
			return nil, c.unsigned(fmt.Errorf("the node shows no successions: %w", err))
		}
	}
	chain, err := c.consortium.Follow(messages)
	if err != nil {
		return nil, refuse(StagePolicy, ReasonMalformed, "the trust file: %v", err)
	}
	key, err := chain.Key(c.key)
	_, lost := errors.AsType[*succession.FloorError](err)
	switch {
	case lost:
		return nil, c.lost(err)
	case err != nil:
		return nil, c.unsigned(err)
	}
	refusal := c.checkSigners(chain, messages)
	if refusal != nil {
		return nil, refusal
	}
	return key, nil
}

// history returns the node's newest root, if that extends the floor and the root that members have signed.
func (c *check) history() (*receipt.SignedRoot, *Error) {
	if c.signed == nil {
		return nil, nil
	}
	key, floor := c.signed, c.consortium.Floor
	var newest, toFloor struct {
		Root  *receipt.SignedRoot      `json:"root"`
		Proof receipt.ConsistencyProof `json:"proof"`
	}
	err := c.getJSON(fmt.Sprintf("/node/root?since=%d", key.Root.TxID.SeqNo), &newest)
	if err == nil && key.Root != floor {
		err = c.getJSON(fmt.Sprintf("/node/consistency?from=%d&to=%d", floor.TxID.SeqNo, key.Root.TxID.SeqNo), &toFloor)
	}
	switch {
	case c.waits():
		return nil, nil
	case err != nil:
		return nil, c.behind(err)
	case newest.Root == nil:
		return nil, c.behind(errors.New("its response has no root"))
	case newest.Root.TxID.SeqNo < key.Root.TxID.SeqNo:
		return nil, c.behind(fmt.Errorf("its history ends at %s, before %s", newest.Root.TxID, key.Root.TxID))
	}
	err = errors.Join(
		newest.Root.Verify(receipt.Options{ServiceCert: key.Identity.PEM()}),
		receipt.Consistent(floor, key.Root, toFloor.Proof),
		receipt.Consistent(key.Root, newest.Root, newest.Proof),
	)
	if err != nil {
		return nil, c.lost(err)
	}
	return newest.Root, nil
}

// getJSON leaves out as it is while the response is missing.
func (c *check) getJSON(path string, out any) error {
	body, err := c.node.Get(path)
	if body == nil {
		return err
	}
	return json.Unmarshal(body, out)
}

func (c *check) unsigned(why error) *Error {
	return refuse(StageIdentity, ReasonNoSuccession,
		"the service at this address is %s, not the trust file's %s: %v. If members have recovered it, ask them to run synod trust sign",
		c.key, c.listed[0].Fingerprint(), why)
}

func (c *check) lost(why error) *Error {
	return refuse(StageIdentity, ReasonFloor,
		"the service %s does not continue the history that the trust file demands: %v. If members confirm that transactions were lost, get a new trust file from them",
		c.key, why)
}

func (c *check) behind(why error) *Error {
	return refuse(StageIdentity, ReasonBehind,
		"this node of the service %s does not prove the history that the trust file demands: %v. Try another node, or again later. "+
			"If no node does, the service was rolled back, or its nodes lack the ledger files since transaction %s: ask the members, who can write a newer trust file",
		c.key, why, c.consortium.Floor.TxID)
}
