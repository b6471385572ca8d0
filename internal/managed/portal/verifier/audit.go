//go:build js && wasm

package main

import (
	"encoding/json"
	"syscall/js"

	"synod/internal/crypto/trusted"
	"synod/internal/verify/audit"
)

// auditInput has the record and the options of `synod identity audit`.
type auditInput struct {
	judgement
	Record      []byte `json:"record"`
	Fingerprint string `json:"fingerprint"`
	Receipt     []byte `json:"receipt"`
}

func auditService(_ js.Value, args []js.Value) any {
	var in auditInput
	if err := json.Unmarshal([]byte(args[0].String()), &in); err != nil {
		return failure(err)
	}
	o, err := in.options()
	if err != nil {
		return advised(err)
	}
	record, err := audit.ParseRecord(in.Record)
	if err != nil {
		return advised(err)
	}
	var services trusted.List
	if in.Fingerprint != "" {
		id, err := trusted.ParseFingerprint(in.Fingerprint)
		if err != nil {
			return advised(err)
		}
		services = trusted.List{id}
	}
	report, err := audit.Check(record, audit.Options{Services: services, Receipt: in.Receipt, Evidence: o})
	if err != nil {
		return advised(err)
	}
	return encode(report)
}
