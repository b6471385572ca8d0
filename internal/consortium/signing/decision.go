package signing

import (
	"bytes"
	"cmp"
	"crypto/x509"
	"fmt"
	"slices"

	"synod/internal/consortium/recovery"
	"synod/internal/crypto/attest/snp"
	"synod/internal/crypto/identity"
	"synod/internal/crypto/trusted"
	"synod/internal/trust/evidence"
	"synod/internal/trust/succession"
	"synod/receipt"
)

// Input is what a member brings to each decision.
type Input struct {
	Service string // the certificate of the service that the member talks to, PEM
	Address string // of that service; may be empty
	Member  string // the member's certificate, PEM
	Records []byte // the last Output.Records of this member's key; nil if there has been none
	// Policy is the member's own policy or trust file, or nil.
	Policy *evidence.Policy
	// Keeper says that the member's keeper will sign, which it may do only for successions.
	Keeper bool
	// Refused is the primary's response at PathRefused, or nil. With it, a vote finds the firmware in a measurement.
	Refused []byte
	// Roots are for simulated hardware in tests.
	Roots snp.Roots
}

// Output is the result of a decision.
type Output struct {
	// Records must be safely stored before a statement is signed.
	Records []byte `json:"records"`
	// Statements are the payloads for client.Member.SubmitSuccession. Those that the node has are left out.
	Statements [][]byte `json:"statements,omitempty"`
	// OldKeys has the keys whose succession to the present one the member has signed, now or earlier.
	OldKeys []string `json:"old_keys,omitempty"`
	// Replaces has the services that the member gives up by these statements, if they had another address.
	// If one still commits transactions, the present service is a copy: the caller then drops this Output.
	Replaces []Original `json:"replaces,omitempty"`
	// Warnings has the drawbacks of a succession that the member has accepted.
	Warnings []recovery.Finding `json:"warnings,omitempty"`
	// Notices has those of the recovery's verdict.
	Notices []recovery.Finding `json:"notices,omitempty"`
	// Again is that of the same verdict.
	Again recovery.Again `json:"again,omitzero"`
	// Change is what a vote or a confirmation does to the members.
	Change *Change `json:"change,omitempty"`
	// Firmware has what a vote allows, and UnsignedFirmware says why that may not be all.
	Firmware         []string `json:"firmware,omitempty"`
	UnsignedFirmware string   `json:"unsigned_firmware,omitempty"`
	// Unproven is set if the service lists members that nothing proves to this member. See Confirm.
	Unproven *Change `json:"unproven,omitempty"`
}

// Original is a service as a member has last reached it.
type Original struct {
	Address     string `json:"address"`
	Certificate string `json:"certificate"`
}

// decision is the state of one call.
type decision struct {
	*moment
	in     Input
	signer *x509.Certificate
	file   *succession.Consortium // of the member's trust file, or nil
	all    *Records
	record *Record
	due    []succession.Statement
	out    Output
}

// parseInput returns a decision that has asked the node nothing yet.
func parseInput(in Input) (*decision, error) {
	d := &decision{in: in, file: consortiumOf(in.Policy)}
	var err error
	d.all, err = ParseRecords(in.Records)
	if err != nil {
		return nil, fmt.Errorf("the member's records: %w", err)
	}
	d.signer, err = identity.ParseCertPEM([]byte(in.Member))
	if err != nil {
		return nil, fmt.Errorf("the member's certificate: %w", err)
	}
	return d, nil
}

func newDecision(node *evidence.Gatherer, in Input) (*decision, error) {
	d, err := parseInput(in)
	if err != nil {
		return nil, err
	}
	d.moment, err = observe(node, in.Service)
	if err != nil {
		return nil, err
	}
	if !slices.Contains(succession.Keys(d.members), trusted.Fingerprint(d.signer)) {
		return nil, refuse(ReasonNotMember, "member %s is an operator, or no member of this service, so no trust file counts its signature", identity.MemberIDOf(d.signer.Raw))
	}
	return d, nil
}

func consortiumOf(policy *evidence.Policy) *succession.Consortium {
	if policy == nil {
		return nil
	}
	return policy.Consortium
}

// recordsOf returns the records that have one of the keys, or from which signed successions lead to one.
func (m *moment) recordsOf(all *Records, keys ...string) []*Record {
	var found []*Record
	for _, r := range all.Services {
		if slices.ContainsFunc(keys, func(key string) bool { return r.index(key) >= 0 || m.provesKey(r.Consortium, key) }) {
			found = append(found, r)
		}
	}
	slices.SortStableFunc(found, func(a, b *Record) int { return cmp.Compare(a.Root.TxID.SeqNo, b.Root.TxID.SeqNo) })
	return found
}

// resume continues the member's record of the present key, or begins one.
func (d *decision) resume(want Recovery) error {
	records := d.recordsOf(d.all, d.key)
	hasFileKey := d.file != nil && slices.ContainsFunc(records, func(r *Record) bool { return r.index(d.in.Policy.Service[0].Value) >= 0 })
	if d.file != nil && !hasFileKey && !d.provesKey(d.file, d.key) {
		return refuse(ReasonUnproven, "no signed succession leads from the trust file to the service %s", d.key)
	}
	if len(records) == 0 {
		err := d.refuseSecondRecord()
		if err != nil {
			return err
		}
	}
	lost, err := d.compare(records, d.root.TxID.SeqNo, want)
	if err != nil {
		return err
	}
	if lost.noProof != nil && len(lost.floors) == 0 && want.AcceptLoss == 0 {
		return lost.noProof // the service has not been lost, so another of its nodes has the file
	}
	err = d.refuseLoss(lost, want)
	if err != nil {
		return err
	}
	d.merge(records, d.key)
	d.advance()
	return nil
}

// refuseSecondRecord keeps a member from beginning afresh on the recovery of a service that it knows, for
// example by an activation. It would forget the members and the history that it has to demand.
func (d *decision) refuseSecondRecord() error {
	if len(d.all.Services) == 0 || d.all.candidate(d.key).Copy {
		return nil
	}
	offer, err := d.readOffer()
	if err != nil {
		return err
	}
	for _, key := range offer.Path() {
		if d.all.Of(key) != nil {
			return refuse(ReasonNoPrevious, "this is a recovery of the service %s, which you have used before, and you have not approved the recovery", key)
		}
	}
	return nil
}

// merge makes one record of those that have turned out to be of one service. kept is the newest of their
// keys that the present history has.
func (d *decision) merge(records []*Record, kept string) {
	one := &Record{}
	for _, r := range records {
		last := max(r.index(kept), r.index(d.key))
		for i, k := range r.Keys {
			k.Abandoned = k.Fingerprint != kept && (k.Abandoned || (last >= 0 && i > last))
			one.add(k)
		}
		if r.lastKey() == d.key {
			one.Successions = r.Successions
		}
		one.Sets = append(one.Sets, r.Sets...)
		one.Consortium = newer(one.Consortium, r.Consortium)
		one.Hardware = one.Hardware || r.Hardware
		one.Address = r.Address
	}
	d.all.Services = slices.DeleteFunc(d.all.Services, func(r *Record) bool { return slices.Contains(records, r) })
	d.all.Services = append(d.all.Services, one)
	d.record = one
}

// advance moves the record to the present moment. The caller has compared their histories.
func (d *decision) advance() {
	r := d.record
	present := Key{Fingerprint: d.key}
	i := r.index(d.key)
	if i >= 0 {
		present.First = r.Keys[i].First
		r.Keys = slices.Delete(r.Keys, i, i+1)
	}
	r.Keys = append(r.Keys, present)
	r.Certificate = string(d.service.PEM())
	r.Root = d.root
	r.Operators = d.roster.operators()
	r.Address = cmp.Or(d.in.Address, r.Address)
	r.Hardware = r.Hardware || (d.anchor != nil && d.anchor.Hardware)

	known := newer(r.Consortium, d.file)
	switch {
	case known == nil:
		d.out.Unproven = changeOf(nil, d.members)
	case d.provesMembers(known):
		// From here on, the service cannot bring back an earlier set.
		d.believe(d.members, d.awaitedAfter(known))
		if !d.in.Keeper && !d.provesMembersBySets(known) {
			d.signMembers(d.members, "", false)
		}
	case d.provesKey(known, d.key):
		r.Consortium = known // its floor stays, so that the signatures so far still count
		d.out.Unproven = changeOf(known.Members, d.members)
	default:
		d.believe(known.Members, known.Awaited())
		d.out.Unproven = changeOf(known.Members, d.members)
	}
}

// believe records who the members are at this moment.
func (d *decision) believe(members []succession.Member, awaited []string) {
	d.record.Consortium = d.consortium(members, awaited)
	present := &d.record.Keys[len(d.record.Keys)-1]
	present.First = cmp.Or(present.First, d.record.Consortium)
	d.out.Unproven = nil
}

func (d *decision) statement(kind succession.Kind) succession.Statement {
	return succession.Statement{
		Version: succession.Version, Kind: kind,
		Signer: d.signer.RawSubjectPublicKeyInfo, Service: d.service.Certificate().Raw, Root: d.root,
	}
}

// isPresent reports whether the present key has signed a root.
func (d *decision) isPresent(root *receipt.SignedRoot) bool {
	return root.Verify(receipt.Options{ServiceCert: d.service.PEM()}) == nil
}

// finish returns the records, and the due statements that the node lacks.
func (d *decision) finish() (*Output, error) {
	published := d.published()
	for _, s := range d.due {
		if d.in.Keeper && s.Kind != succession.KindSuccession {
			continue
		}
		payload, err := s.Encode()
		if err != nil {
			return nil, err
		}
		if !published[string(payload)] {
			d.out.Statements = append(d.out.Statements, payload)
		}
		published[string(payload)] = true
	}
	// A record that could not be read again would stop the member in all its services.
	err := d.record.validate()
	if err != nil {
		return nil, fmt.Errorf("the service cannot be recorded: %w", err)
	}
	d.out.Records, err = d.all.Encode()
	return &d.out, err
}

// published returns the member's statements that the node has. Another member can store one with this
// member's name and a wrong signature.
func (d *decision) published() map[string]bool {
	payloads := map[string]bool{}
	for _, message := range d.messages {
		s, err := succession.Parse(message)
		if err != nil || !bytes.Equal(s.Signer, d.signer.RawSubjectPublicKeyInfo) || s.Verify() != nil {
			continue
		}
		if s.Delegation != nil && !d.in.Keeper {
			continue // the member signs too, for trust files that do not count this keeper
		}
		payload, err := s.Encode()
		if err == nil {
			payloads[string(payload)] = true
		}
	}
	return payloads
}
