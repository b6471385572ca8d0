//go:build js && wasm

package main

import (
	"context"

	"synod/internal/consortium/tally"
	"synod/internal/govwire"
)

type upgradeInput struct {
	Proposal string `json:"proposal"` // a text to compare with the upgrade, or ""
}

type upgradeOutput struct {
	*tally.Upgrade
	Text string `json:"text"`
}

// upgradeRules computes what `synod constitution upgrade` proposes. If a proposal is given, and is anything else, it returns nil.
func upgradeRules(r *round, in upgradeInput) (*upgradeOutput, error) {
	electorate, err := tally.ReadElectorate(context.Background(), r.governance)
	if err != nil {
		return nil, err
	}
	if in.Proposal != "" && electorate.UpgradeIn([]byte(in.Proposal)) == nil {
		return nil, nil
	}
	upgrade, err := electorate.Upgrade()
	if err != nil {
		return nil, err
	}
	return &upgradeOutput{upgrade, upgrade.Text}, nil
}

func givesOperatorAVote(r *round, in upgradeInput) (bool, error) {
	return tally.GivesOperatorAVote(context.Background(), r.governance, []byte(in.Proposal))
}

// governance is a tally.Reader.
func (r *round) governance(_ context.Context, path string, out any) (err error) {
	path = govwire.Path(path)
	text, raw := out.(*[]byte)
	if !raw {
		return r.getJSON(path, out)
	}
	*text, err = r.get(path)
	return err
}
