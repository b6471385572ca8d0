package signing

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"synod/internal/base/sha256hex"
	"synod/internal/crypto/attest"
	"synod/internal/crypto/attest/snp"
	"synod/internal/crypto/trusted"
	"synod/internal/govwire"
	"synod/internal/trust/evidence"
	"synod/internal/trust/succession"
)

// PathRefused has the evidence of the nodes that a node has lately refused for their measurement.
const PathRefused = "/node/attestations/refused"

// addedMeasurements returns those that a proposal allows on the platforms whose firmware a trust file can follow.
func addedMeasurements(body []byte) []string {
	var added []string
	for _, action := range actionsNamed(body, "add_tdx_measurement", "add_azure_cvm_measurement") {
		added = append(added, strings.ToLower(field[string](field[object](action, "args"), "measurement")))
	}
	return added
}

// AddsMeasurements reports whether a proposal may allow new firmware.
func AddsMeasurements(body []byte) bool { return len(addedMeasurements(body)) > 0 }

// MeasurementsDigest is ActionsDigest for the firmware that a proposal allows.
func MeasurementsDigest(body []byte) string {
	return sha256hex.Sum(fmt.Appendf(nil, "%q", addedMeasurements(body)))
}

// voteFirmware signs the firmware in each measurement. One that it cannot sign is no error, because the vote may also sign members.
func (d *decision) voteFirmware(proposalID string, measurements []string, read bool) error {
	finder, err := d.firmwareFinder(d.in.Policy, d.in.Refused, d.in.Roots)
	if err != nil {
		return err
	}
	found := finder.ByMeasurement()
	for _, measurement := range measurements {
		firmware := found[measurement]
		switch {
		case firmware == "":
			d.out.UnsignedFirmware = fmt.Sprintf("neither a node's evidence nor your policy shows which firmware is in the measurement %.96q", measurement)
		case !read && !d.vouchedForFirmware(proposalID, firmware):
			d.out.UnsignedFirmware = "you have not read this proposal on this machine, and no other member has signed its firmware"
		case !slices.Contains(d.out.Firmware, firmware):
			d.out.Firmware = append(d.out.Firmware, firmware)
		}
	}
	votes, err := d.canVote(proposalID)
	if !votes {
		return err
	}
	for _, firmware := range d.out.Firmware {
		d.signFirmware(firmware, proposalID)
	}
	return nil
}

// firmwareFinder knows the images and the firmware of a policy, of the service's nodes, and of members' statements.
// refused is Input.Refused.
func (m *moment) firmwareFinder(policy *evidence.Policy, refused []byte, roots snp.Roots) (*evidence.FirmwareFinder, error) {
	finder := &evidence.FirmwareFinder{}
	finder.AddPolicy(policy)
	finder.AddEvidence(refused, roots)
	for _, path := range []string{"/node/attestations", PathRefused} {
		list, err := get(m.node, path)
		if errors.Is(err, ErrNeed) {
			return nil, err
		}
		finder.AddEvidence(list, roots) // an interface may lack the path
	}
	for _, s := range m.firmwareStatements() {
		finder.Firmware = append(finder.Firmware, s.Firmware)
	}
	return finder, nil
}

// firmwareStatements returns those that name a present member as their signer. It verifies nothing.
func (m *moment) firmwareStatements() []*succession.Signed {
	present := succession.Keys(m.members)
	var found []*succession.Signed
	for _, message := range m.messages {
		s, err := succession.Parse(message)
		if err == nil && s.Kind == succession.KindFirmware && slices.Contains(present, s.SignerKey) {
			found = append(found, s)
		}
	}
	return found
}

// signersOf returns the present members who have signed a firmware for this service, by proposal. It leaves out
// the statements that are too old for the member's trust file.
func (d *decision) signersOf(firmware string) map[string][]string {
	signers := map[string][]string{}
	for _, s := range d.firmwareStatements() {
		key := s.Identity.Fingerprint()
		isOld := d.file != nil && s.Root.TxID.SeqNo < d.file.Floor.TxID.SeqNo && !slices.Contains(d.openProposals, s.Proposal)
		isOfService := key == d.key || d.provesKey(d.file, key)
		if s.Firmware == firmware && isOfService && !isOld && !slices.Contains(signers[s.Proposal], s.SignerKey) && s.Verify() == nil {
			signers[s.Proposal] = append(signers[s.Proposal], s.SignerKey)
		}
	}
	return signers
}

// vouchedForFirmware is vouchedFor for a firmware. The service could list a member of its own, so they must be proven.
func (d *decision) vouchedForFirmware(proposalID, firmware string) bool {
	return d.out.Unproven == nil && len(d.signersOf(firmware)[proposalID]) > 0
}

// signFirmware adds a statement about a firmware. The record does not keep it.
func (d *decision) signFirmware(firmware, proposal string) {
	s := d.statement(succession.KindFirmware)
	s.Firmware = firmware
	s.Proposal = proposal
	d.due = append(d.due, s)
}

// SignFirmware signs a firmware that the member has named itself, as evidence.ParseFirmware returns it.
//
// Statements for different proposals do not add up. So it signs without a proposal, as all members can, and
// for the proposal with the most signers, who then need not sign again.
func SignFirmware(node *evidence.Gatherer, in Input, firmware string) (*Output, error) {
	d, err := newDecision(node, in)
	if err != nil {
		return nil, err
	}
	err = d.resume(Recovery{})
	if err != nil {
		return nil, err
	}
	signers := d.signersOf(firmware)
	best := ""
	for proposal, keys := range signers {
		more := len(keys) - len(signers[best])
		if more > 0 || (more == 0 && proposal < best) {
			best = proposal
		}
	}
	for _, proposal := range slices.Compact([]string{"", best}) {
		if !slices.Contains(signers[proposal], trusted.Fingerprint(d.signer)) {
			d.signFirmware(firmware, proposal)
		}
	}
	d.out.Firmware = []string{firmware}
	d.out.Unproven = nil // the member has asked for nothing about members
	return d.finish()
}

func (m *moment) readJoinPolicy() (*attest.Policy, error) {
	join := &attest.Policy{}
	return join, getJSON(m.node, govwire.PathJoinPolicy, join)
}

// carryFirmware returns a policy that has what members have signed since its floor, because a new floor ends those
// statements. It also ends the firmware that members have removed.
func (m *moment) carryFirmware(policy *evidence.Policy) (*evidence.Policy, error) {
	join, err := m.readJoinPolicy()
	if err != nil {
		return nil, err
	}
	chain := m.follow(policy.Consortium)
	var proposed []string
	for _, vote := range chain.FirmwareVotes() {
		if slices.Contains(m.openProposals, vote.Proposal) {
			proposed = append(proposed, vote.Firmware)
		}
	}
	return policy.WithSigned(chain.Firmware()).WithoutRemoved(join, proposed), nil
}

// Unfollowed is a measurement that the service admits, and for which a trust file that follows firmware refuses it.
type Unfollowed struct {
	Measurement string `json:"measurement"`
	// Firmware is empty unless the measurement is known to be that of one of the file's images.
	Firmware string   `json:"firmware,omitempty"`
	Signers  []string `json:"signers,omitempty"`
	Needed   int      `json:"needed"`
}

// compareFirmware says which firmware a trust file follows, and which signatures it lacks.
func (s *Status) compareFirmware(m *moment, policy *evidence.Policy, roots snp.Roots) error {
	join, err := m.readJoinPolicy()
	if err != nil {
		return err
	}
	all, err := m.firmwareFinder(policy, nil, roots)
	if err != nil {
		return err
	}
	// No signature helps with another image, so only those of the file count.
	finder := &evidence.FirmwareFinder{Firmware: all.Firmware}
	finder.AddPolicy(policy)
	chain := m.follow(policy.Consortium)
	s.Firmware = chain.Firmware()
	votes, found := chain.FirmwareVotes(), finder.ByMeasurement()
	for _, measurement := range policy.WithSigned(s.Firmware).Refused(join) {
		u := Unfollowed{Measurement: measurement, Firmware: found[measurement], Needed: policy.Consortium.Needed(len(m.members))}
		for _, vote := range votes {
			if vote.Firmware == u.Firmware && len(vote.Signers) > len(u.Signers) {
				u.Signers, u.Needed = vote.Signers, vote.Needed
			}
		}
		s.Unfollowed = append(s.Unfollowed, u)
	}
	if s.Refusal == "" && len(s.Unfollowed) > 0 {
		s.Refusal = fmt.Sprintf("the service admits the measurement %.96q, which is none of the trust file's images on firmware that members have signed", s.Unfollowed[0].Measurement)
	}
	return nil
}
