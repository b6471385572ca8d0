package readers

import "synod"

// Saved is a Record with all that it needs for further transactions. The JSON of a Record is only enough for its answer.
type Saved struct {
	Record
	Certificate         string          `json:"certificate"`
	SecretFrom          synod.SeqNo     `json:"secret_from"`
	SealingAllowed      bool            `json:"sealing_allowed"`
	VirtualMeasurements map[string]bool `json:"virtual_measurements"`
}

// Save shares its maps and lists with the record.
func (r *Record) Save() Saved {
	return Saved{Record: *r, Certificate: r.certificate, SecretFrom: r.secretFrom, SealingAllowed: r.sealingAllowed, VirtualMeasurements: r.virtualMeasurements}
}

// Restore returns the record that was saved.
func (s Saved) Restore() Record {
	r := s.Record
	r.certificate = s.Certificate
	r.secretFrom = s.SecretFrom
	r.sealingAllowed = s.SealingAllowed
	r.virtualMeasurements = s.VirtualMeasurements
	return r
}
