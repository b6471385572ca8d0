package notecmd

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"time"

	"synod"
	"synod/client"
	"synod/internal/base/hint"
	"synod/internal/base/sha256hex"
	"synod/internal/consortium/notes"
	"synod/internal/crypto/note"
)

var errUnsupported = errors.New("this service's nodes cannot store comments, source statements or CI keys")

// explain names the cause if a node lacks the route.
func explain(err error) error {
	refusal, ok := errors.AsType[*synod.Error](err)
	if ok && refusal.Code == synod.CodeResourceNotFound {
		return hint.Add(errUnsupported, "CCF's nodes lack this. Tell the others with synod proposal vote --comment")
	}
	return err
}

func notesPath(proposal string) string { return "members/proposals/" + proposal + "/notes" }

func fetch(ctx context.Context, cl *client.Client, proposal string) (list note.List, err error) {
	err = cl.Governance(ctx, notesPath(proposal), &list)
	return list, explain(err)
}

// Publish signs a note on the proposal with this ID and text, and waits for its commit.
func Publish(ctx context.Context, cl *client.Client, signer client.Signer, id string, text []byte, p notes.Payload) error {
	p.Version = note.Version
	p.Digest = sha256hex.Sum(text)
	msgType := note.TypeComment
	if p.Result != "" {
		msgType = note.TypeStatement
	}
	err := p.Validate(msgType)
	if err != nil {
		return err
	}
	list, err := fetch(ctx, cl, id)
	if err != nil {
		return err
	}
	var stored [][]byte
	for _, member := range list.Value {
		stored = append(stored, member.Notes...)
	}
	return send(ctx, cl, signer, notesPath(id)+":submit", client.Message{Kind: client.Kind(msgType), ProposalID: id}, p, stored)
}

// send signs a message that is to follow the signer's last one of its kind among those stored.
func send(ctx context.Context, cl *client.Client, signer client.Signer, path string, m client.Message, payload any, stored [][]byte) (err error) {
	m.Payload, err = json.Marshal(payload)
	if err != nil {
		return err
	}
	m.Service, err = client.ServiceIDOf(cl.ServiceCertificate())
	if err != nil {
		return err
	}
	m.CreatedAt = timeAfter(stored, signer.ID(), m)
	signed, err := client.Sign(signer, m)
	if err != nil {
		return err
	}
	resp, err := cl.Submit(ctx, path, signed)
	if err != nil {
		return explain(err)
	}
	return cl.WaitCommitted(ctx, resp.TxID)
}

// timeAfter dates a message later than the signer's last one, even within a second or with a slower clock.
// A repeat keeps that one's time, so a job that runs every few minutes adds nothing to the ledger.
func timeAfter(stored [][]byte, signer synod.MemberID, m client.Message) int64 {
	at := time.Now().Unix()
	for _, message := range stored {
		last, err := note.Parse(message)
		if err != nil || last.KID != string(signer) || last.MsgType != string(m.Kind) {
			continue
		}
		at = int64(last.CreatedAt) //nolint:gosec // at most 2^63-1
		if last.Service != m.Service || !bytes.Equal(last.Payload, m.Payload) {
			at = max(at+1, time.Now().Unix())
		}
	}
	return at
}
