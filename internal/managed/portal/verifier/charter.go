//go:build js && wasm

package main

import (
	"encoding/json"
	"errors"

	"synod/internal/consortium/charter"
	"synod/internal/consortium/genesis"
	"synod/internal/consortium/readers"
)

// foundersInput is what the wizard has.
type foundersInput struct {
	judgement
	Name    string `json:"name"`
	Request string `json:"request"` // the body of the PUT
	Example string `json:"example"` // the JSON of the chosen example, if any
}

func makeCharter(_ *round, in foundersInput) ([]byte, error) {
	o, err := in.options()
	if err != nil {
		return nil, err
	}
	options := charter.Options{Name: in.Name, Policy: o.Policy}
	if in.Example != "" {
		options.Example = func(string) (*genesis.Application, error) {
			example := &genesis.Application{}
			return example, json.Unmarshal([]byte(in.Example), example)
		}
	}
	c, err := charter.FromRequest([]byte(in.Request), options)
	if err != nil {
		return nil, err
	}
	return c.Encode()
}

// activationCheck is what `synod member activate` shows before it signs.
type activationCheck struct {
	*charter.Result
	Readers *readers.Answer `json:"readers"`
}

func checkCharter(r *round, in charter.Input) (*activationCheck, error) {
	state, err := readers.ReadState(r.getJSON)
	if err != nil {
		return nil, err
	}
	in.Time, in.Nonce, in.Responses = r.Time, r.Nonce, r.Responses
	out := charter.Check(in)
	r.Need = append(r.Need, out.Need...)
	if out.Error != "" {
		return nil, errors.New(out.Error)
	}
	if out.Result == nil {
		return nil, errMissing
	}
	record := state.RecordForJoining("the page Trust has the answer for its whole history", out.Result.Sealing)
	return &activationCheck{out.Result, record.Answer(readers.FromServer)}, nil
}
