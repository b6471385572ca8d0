package js

import (
	"encoding/json"
	"errors"

	"synod/app"
)

// verdict is what the prelude turns into the result of ccf.attestation.verify, or into its exception.
type verdict struct {
	Accepted bool          `json:"accepted"`
	Found    *app.Attested `json:"found"`
	Check    string        `json:"check"`
	Message  string        `json:"message"`
}

// verifyEvidenceOp takes the format, the policy as JSON, the three buffers of the evidence, and the report data.
var verifyEvidenceOp = hostOp{"attestation.verify", 6, func(v *vm, c *call, a args) (value, bool) {
	v.effect() // depends on the time
	var texts [2]string
	var buffers [4][]byte
	var ok bool
	for i := range texts {
		texts[i], ok = v.text(a.at(i))
		if !ok {
			return valExc, false
		}
	}
	for i := range buffers {
		buffers[i], ok = v.bufferArg(a.at(len(texts) + i))
		if !ok {
			return valExc, false
		}
	}
	evidence := app.Evidence{Format: texts[0], Report: buffers[0], Endorsements: buffers[1], UVMEndorsements: buffers[2]}
	attested, err := c.app.VerifyEvidence(evidence, buffers[3], []byte(texts[1]))
	result := verdict{Accepted: true, Found: &attested}
	refusal, isRefusal := errors.AsType[*app.EvidenceError](err)
	switch {
	case isRefusal:
		result = verdict{Found: refusal.Found, Check: refusal.Check, Message: refusal.Error()}
	case err != nil:
		return v.throw(typeError, "%s", err)
	}
	text, err := json.Marshal(result)
	if err != nil {
		return v.throw(internalError, "%s", err)
	}
	return owned(v.parseJSON(bytesAsString(text), v.json))
}}
