package keeper

import (
	"context"
	"errors"
	"net/http"
	"time"

	"synod"
	"synod/client"
	"synod/internal/base/hint"
	"synod/internal/consortium/delegation"
	"synod/internal/govwire"
	"synod/internal/member/state"
	"synod/internal/store/founding"
)

// Status returns what the keepers of a service have reported.
func Status(ctx context.Context, cl *client.Client) (*delegation.Summary, error) {
	key, err := client.ServiceIDOf(cl.ServiceCertificate())
	if err != nil {
		return nil, err
	}
	in := delegation.Input{Service: key, Now: time.Now()}
	in.Keepers, err = Delegations(ctx, cl)
	if err != nil {
		return nil, err
	}
	for path, body := range map[string]*[]byte{govwire.PathMembers: &in.Members, govwire.PathInfo: &in.Info} {
		resp, err := cl.Get(ctx, path, nil)
		if err != nil {
			return nil, err
		}
		*body = resp.Body
	}
	anchor, err := anchorOf(ctx, cl)
	if err != nil {
		return nil, err
	}
	if anchor != nil {
		in.Tables = &anchor.Tables
	}
	return delegation.Summarize(in)
}

// Delegations returns the response at govwire.PathKeepers. For a node without keepers, the error says what to do.
func Delegations(ctx context.Context, cl *client.Client) ([]byte, error) {
	resp, err := cl.Get(ctx, govwire.PathKeepers, nil)
	if synod.HasStatus(err, http.StatusNotFound) {
		return nil, hint.Add(errors.New("the node knows no keepers"), "keepers need a service whose nodes run Synod, not CCF")
	}
	if err != nil {
		return nil, err
	}
	return resp.Body, nil
}

// anchorOf returns nil for a service that is not open.
func anchorOf(ctx context.Context, cl *client.Client) (*founding.Anchor, error) {
	var answer founding.Answer
	_, err := cl.Get(ctx, state.FoundingPath, &answer)
	return answer.Anchor, err
}
