//go:build js && wasm

package main

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"syscall/js"
	"time"

	"synod"
	"synod/internal/consortium/recovery"
	"synod/internal/store/founding"
	"synod/internal/store/secrets"
	"synod/internal/store/sharekey"
	"synod/internal/trust/evidence"
)

type shareOptions struct {
	Offer       sharekey.Offer `json:"offer"`
	ServiceCert string         `json:"serviceCert"`
	Member      synod.MemberID `json:"member"`

	Review shareReview `json:"review"`
}

// shareReview repeats the task "review" with the same responses, because an Approval cannot leave Go.
type shareReview struct {
	evidence.Gatherer
	reviewInput
	Consent struct {
		recovery.Consent
		Beside bool `json:"copy"`
	} `json:"consent"`
}

// checkShare verifies that an encrypted share is the one that the service has for a member.
func checkShare(_ js.Value, args []js.Value) any {
	encrypted := make([]byte, args[0].Get("length").Int())
	js.CopyBytesToGo(encrypted, args[0])
	var o shareOptions
	if err := json.Unmarshal([]byte(args[1].String()), &o); err != nil {
		return failure(fmt.Errorf("invalid key for recovery shares from the node: %w", err))
	}
	if err := o.Offer.VerifyShare([]byte(o.ServiceCert), o.Member, encrypted); err != nil {
		return failure(err)
	}
	return encode(struct{}{})
}

// encryptShare verifies who has the key for recovery shares, and encrypts a share to that key:
// what was verified and what is used cannot differ.
func encryptShare(_ js.Value, args []js.Value) any {
	plain := make([]byte, args[0].Get("length").Int())
	js.CopyBytesToGo(plain, args[0])
	defer clear(plain)
	var o shareOptions
	if err := json.Unmarshal([]byte(args[1].String()), &o); err != nil {
		return failure(fmt.Errorf("invalid key for recovery shares from the node: %w", err))
	}
	share, err := secrets.ParseShare(plain)
	if err != nil {
		return failure(err)
	}
	return o.sealReviewed(share)
}

// sealReviewed returns the verdict in place of the share after a refusal, or if the member's consent is not enough.
func (o *shareOptions) sealReviewed(share secrets.Share) string {
	in := o.Review.reviewInput
	in.Service = o.ServiceCert
	in.Known.Hardware = in.Known.Hardware || share.OnHardware()
	verdict, err := review(&round{Gatherer: o.Review.Gatherer}, in)
	if err != nil {
		return failure(err)
	}
	consent := o.Review.Consent.Consent
	consent.Copy = o.Review.Consent.Beside
	approval, err := verdict.Accept(consent)
	if errors.Is(err, recovery.ErrUnvouched) {
		return failure(err) // the verdict does not have this refusal
	}
	if err != nil {
		verdict.Refusal = cmp.Or(verdict.Refusal, verdict.Readmits) // no answer to a doubt would send the share
		return encode(map[string]any{"verdict": verdict})
	}
	err = o.checkShareKey(verdict.Recovery)
	if err != nil {
		return failure(err)
	}
	sealed, err := approval.Seal(o.Member, share)
	if err != nil {
		return failure(err)
	}
	return encode(map[string]any{"sealed": sealed, "checked": verdict.Recovery, "notices": verdict.Notices, "accepted": approval.Accepted, "baseline": approval.Baseline})
}

// checkShareKey is needed because nothing signs a virtual node's statement. The managed service relays it, and
// could put in a key of its own.
func (o *shareOptions) checkShareKey(statement *founding.Checked) error {
	if statement.Hardware {
		return nil
	}
	if !bytes.Equal(statement.ShareKey, o.Offer.Key) {
		return errors.New("the founding statement has another key for shares than the node offers")
	}
	_, err := o.Offer.Verify([]byte(o.ServiceCert), time.Now())
	return err
}
