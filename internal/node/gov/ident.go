package gov

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"errors"
	"io"

	"synod"
	"synod/app"
	"synod/internal/base/textfile"
)

// pathID returns an ID from the path: 64 hex characters in any case.
func pathID(c *app.Context, param, what string) (string, error) {
	id := c.RawPath(param)
	if _, err := hex.DecodeString(id); err != nil || len(id) != 64 {
		return "", synod.Errorf(400, synod.CodeInvalidResourceName, "'%s' is not a valid hex-encoded %s ID", id, what)
	}
	return id, nil
}

func pathMember(c *app.Context) (synod.MemberID, error) {
	id, err := pathID(c, "memberId", "member")
	return synod.MemberID(id), err
}

// signedProposal returns the proposal ID from the path. The signed header must have the
// same ID.
func signedProposal(c *app.Context) (string, error) {
	id, err := pathID(c, "proposalId", "proposal")
	if err != nil {
		return "", err
	}
	return id, checkSignedFor(c, id)
}

// checkSignedFor refuses a request that was not signed for this proposal.
func checkSignedFor(c *app.Context, id string) error {
	if c.Caller.COSE.ProposalID != id {
		return synod.Errorf(400, synod.CodeInvalidResourceName, "Authenticated proposal id does not match URL")
	}
	return nil
}

// signedMember returns the member ID from the path. This member must have signed the
// request.
func signedMember(c *app.Context) (synod.MemberID, error) {
	id, err := pathMember(c)
	if err == nil && string(id) != c.Caller.ID {
		err = synod.Errorf(400, synod.CodeInvalidResourceName, "Authenticated member id does not match URL")
	}
	return id, err
}

// ownPath returns the member ID from the path in any form. This member must have signed the
// request (CCF: src/node/gov/handlers/acks.h).
func ownPath(c *app.Context) (synod.MemberID, error) {
	id := synod.MemberID(c.RawPath("memberId"))
	if string(id) != c.Caller.ID {
		return "", synod.Errorf(400, synod.CodeInvalidAuthenticationInfo,
			"Member ID from path parameter (%s) does not match member ID from body signature (%s).",
			id, synod.MemberID(c.Caller.ID))
	}
	return id, nil
}

// signedJSON decodes the signed payload into v. For a member that has shown its TLS
// certificate instead, the payload is the body.
func signedJSON(c *app.Context, v any) error {
	what, payload := "body", c.Request.Body
	if c.Caller.COSE != nil {
		what, payload = "signed payload", c.Caller.COSE.Content
	}
	text, err := textfile.JSONBody(payload)
	if err == nil && c.Caller.COSE != nil && !bytes.Equal(text, payload) {
		err = errMarked // auditors read the signed bytes as they are
	}
	if err == nil {
		err = textfile.Unmarshal(text, v)
	}
	if err != nil {
		return synod.Errorf(400, synod.CodeInvalidInput, "The %s does not have the JSON form of this endpoint: %s", what, err)
	}
	return nil
}

// decodeNumbers decodes JSON and keeps the original text of numbers.
func decodeNumbers(raw []byte) (any, error) {
	dec := json.NewDecoder(bytes.NewReader(raw))
	dec.UseNumber()
	var v any
	if err := dec.Decode(&v); err != nil {
		return nil, err
	}
	if _, err := dec.Token(); !errors.Is(err, io.EOF) {
		return nil, errors.New("data after the JSON value")
	}
	return v, nil
}
