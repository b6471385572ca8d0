package tables

import "synod/internal/crypto/attest"

// OnHardware reports whether evidence has a format that nodes make on confidential hardware. It verifies
// nothing. Every other format counts as virtual.
func (q QuoteInfo) OnHardware() bool { return attest.Format(q.Format).IsHardware() }

// OfNode reports whether evidence has a format that a node may show. A verifier may know further ones.
func (q QuoteInfo) OfNode() bool {
	return q.OnHardware() || attest.Format(q.Format) == attest.FormatVirtual
}

// ForVerifier returns the evidence as a verifier takes it.
func (q QuoteInfo) ForVerifier() attest.Quote {
	return attest.Quote{
		Format: attest.Format(q.Format), Evidence: q.Quote, Endorsements: q.Endorsements,
		UVMEndorsements: q.UVMEndorsements, EndorsedTCB: q.EndorsedTCB,
	}
}
