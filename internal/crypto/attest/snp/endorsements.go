package snp

import "time"

// Subject returns an unsigned report with only the fields that select AMD's certificates. cpu has the family, the
// model and the stepping, and tcb is as TCB.String writes it.
func Subject(cpu [3]byte, chip [64]byte, tcb string) (*Report, error) {
	reported, err := parseTCB(tcb)
	r := &Report{CPUFamily: cpu[0], CPUModel: cpu[1], CPUStepping: cpu[2], Reported: reported}
	copy(r.Bytes(ChipID), chip[:])
	return r, err
}

// CheckEndorsements checks that AMD has issued certificates for the chip and the firmware that a report names.
// It proves nothing about the report.
func (v Verifier) CheckEndorsements(r *Report, endorsements []byte, now time.Time) error {
	p, err := r.Product()
	if err != nil {
		return err
	}
	chain, err := r.chain(endorsements, now, p, &v)
	if err != nil {
		return err
	}
	return r.checkChip(chain[0], p)
}
