package recovery

import (
	"encoding/hex"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"synod/internal/base/words"
	"synod/internal/crypto/attest"
	"synod/internal/crypto/attest/snp"
	"synod/internal/crypto/attest/tdx"
	"synod/internal/store/founding"
	"synod/internal/trust/evidence"
)

const stake = "its host may be able to read your share"

// judge returns the refusal or the doubt about the machine that has begun a recovery, or nil. claims are those of its
// verified evidence, and options has the member's policy. A member's policy is not renewed when members ban code,
// firmware or a chip, and a recovering node does not have to satisfy any join policy.
func (b *Baseline) judge(step founded, claims attest.Claims, options evidence.Options) *Finding {
	own := policyOf(claims)
	withTwins := *own
	if claims.SNP != nil { // until the ledger is proven, nodes that differ only in their chip get the key for the shares
		withTwins.SNP.Chips = step.TwinChips
	}
	bans := admittedBy(b.InForce(), own)
	if len(bans) > 0 {
		return banned(liftable(bans, own), "members have banned this machine or its code: %s", describeBans(bans))
	}
	bans = admittedBy(b.InForce(), &withTwins)
	if len(bans) > 0 {
		return banned(liftable(bans, &withTwins), "members have banned chips that the recovered ledger still allows, so nodes on them could join and read your share: %s. "+
			"Another machine does not help: ask for a ledger from after the ban", describeBans(bans))
	}
	reason := "this device knows no join policy of the service on hardware"
	if b.Allowed != nil {
		reason = step.refusedBy(b.Allowed, options)
	}
	if reason == "" {
		return nil
	}
	doubt := finding(Machine, "you have never allowed this machine or its code (%s), so %s. It has %s", reason, stake, describeMachine(own))
	doubt.Details = step.ServiceKey
	return doubt
}

// policyOf returns the join policy that admits just one machine, and those with newer firmware.
func policyOf(c attest.Claims) *attest.Policy {
	p := &attest.Policy{}
	code := attest.CodePolicy{HostData: []string{hex.EncodeToString(c.HostData[:])}, Measurements: []string{hex.EncodeToString(c.Measurement)}}
	switch c.Platform {
	case attest.PlatformTDX:
		p.TDX = attest.TDXPolicy{CodePolicy: code, MinimumEvaluation: c.TDX.Evaluation}
		if !c.TDX.UpToDate {
			p.TDX.GracePeriod = &tdx.GracePeriod{TCBDate: c.TDX.TCBDate}
		}
		return p
	case attest.PlatformAzureCVM:
		p.AzureCVM = code
	default:
		p.SNP.Measurements = code.Measurements
		put(&p.SNP.HostData, code.HostData[0], "")
	}
	if c.UVM != nil {
		addEndorsement(p, arguments{DID: c.UVM.DID, Feed: c.UVM.Feed, SVN: c.UVM.SVN})
	}
	version, _ := c.SNP.TCBRow(c.SNP.LowestTCB()) // verified evidence is of a known CPU
	put(&p.SNP.TCBVersions, c.SNP.CPUID(), version)
	if c.SNP.Chip() != "" { // else it may be any chip
		p.SNP.Chips = []string{c.SNP.Chip()}
	}
	for _, name := range append(snp.PlatformFlags(), c.SNP.Mitigations()...) {
		value, _ := c.SNP.PlatformFlag(name)
		put(&p.SNP.PlatformFlags, name, value)
	}
	return p
}

// describeMachine names the values of a result of policyOf.
func describeMachine(p *attest.Policy) string {
	var parts []string
	for kind, list := range codeIn(p) {
		for _, value := range list {
			parts = append(parts, Ban{Kind: kind, Value: value}.String())
		}
	}
	slices.Sort(parts)
	for cpuid, minimum := range p.SNP.TCBVersions {
		version, _ := minimum.Version(cpuid) // policyOf has made it
		parts = append(parts, fmt.Sprintf("the firmware %s of the CPU %s", version, cpuid))
	}
	for _, chip := range p.SNP.Chips {
		parts = append(parts, Ban{Kind: banChip, Value: chip}.String())
	}
	if p.TDX.MinimumEvaluation > 0 {
		parts = append(parts, "Intel's TCB evaluation "+strconv.Itoa(int(p.TDX.MinimumEvaluation)))
	}
	return strings.Join(parts, ", ")
}

// describeBans also says which of them are the member's own votes, which may not have passed.
func describeBans(bans []Ban) string {
	var texts []string
	for _, b := range bans {
		text := b.String()
		if b.Proposal != "" {
			text += " (by your vote for proposal " + words.ShortID(b.Proposal) + ")"
		}
		texts = append(texts, text)
	}
	return strings.Join(texts, ", ")
}

// liftable returns the least that a member has to lift of some bans, if it wants what a join policy admits.
func liftable(bans []Ban, p *attest.Policy) []Ban {
	var least []Ban
	for _, b := range bans {
		if b.Kind != banOtherChips || len(p.SNP.Chips) == 0 {
			least = append(least, b)
			continue
		}
		for _, chip := range p.SNP.Chips {
			if !slices.Contains(strings.Fields(b.Limit), chip) {
				least = append(least, Ban{Kind: banChip, Value: chip})
			}
		}
	}
	return least
}

func banned(bans []Ban, format string, a ...any) *Finding {
	f := finding(Banned, format, a...)
	f.Bans = Names(bans)
	return f
}

// checkMachine returns a ban, or adds the doubts about the machine of one recovery.
func (r *review) checkMachine(step founded, claims attest.Claims) *Finding {
	if !step.row.Evidence.OnHardware() {
		return nil
	}
	found := r.baseline.judge(step, claims, r.options)
	if found != nil && found.Kind == Banned {
		return found
	}
	for _, b := range r.baseline.InForce() {
		if b.Kind == banUnread {
			r.doubt(finding(UndecidedBan, "you have voted to ban %s, and this device could not read which code that is. If the recovering node has that code, %s", b, stake))
		}
	}
	if found != nil {
		r.doubt(found)
		return nil
	}
	r.compareDropped(step)
	r.compareOpenVotes(step)
	return r.refusedByLedger(step)
}

// compareOpenVotes is for the votes that compareVote passes over, such as a keeper's. The bans may lack their effect:
// none names the end of a grace period, and a keeper may have lifted an earlier ban of the same value.
func (r *review) compareOpenVotes(step founded) {
	for _, vote := range r.votes {
		if len(vote.Actions) == 0 && changesJoinPolicy(vote.Changes) && step.refusedBy(policyAfter(r.baseline.Allowed, vote.Changes), r.options) != "" {
			r.doubt(finding(UndecidedBan, "you have voted in proposal %s to ban the machine or the code of the recovering node. If the ban has passed, %s", words.ShortID(vote.Proposal), stake))
		}
	}
}

// compareDropped is needed because the first join policy after an accepted loss makes no bans. A number accepts a
// fork, and must not accept a machine.
func (r *review) compareDropped(step founded) {
	for _, key := range r.Dropped {
		shown := r.known.seenOf(key).Baseline.Shown
		if shown == nil {
			continue
		}
		reason := step.refusedBy(shown, r.options)
		if reason != "" {
			r.doubt(finding(Machine, "under a key that this ledger lacks, you have seen a join policy that does not admit the recovering node (%s), so %s", reason, stake))
		}
	}
}

// refusedByLedger takes the node's word for a ban that the member has missed. On broken firmware that word is worth nothing,
// but then it can only hide a ban.
func (r *review) refusedByLedger(step founded) *Finding {
	ban := Ban{Kind: banRecovery, Value: step.ServiceKey}
	if r.Find(Loss) != nil || r.baseline.hasLifted(ban) { // a shorter ledger may be from before the machine's admission
		return nil //nolint:nilerr // the loss is a doubt of its own
	}
	reason := step.Previous.NotAdmitted
	if reason == "" && step.ServiceKey == r.offer.Key && r.offer.JoinPolicy != nil {
		reason = step.refusedBy(r.offer.JoinPolicy, r.options)
	}
	if reason == "" {
		return nil
	}
	return banned([]Ban{ban}, "members have banned this machine or its code: you have allowed it, but the node itself says that its ledger does not: %.300q", reason)
}

// refusedBy says why a join policy does not admit the node that has begun a recovery, or returns "".
func (f founded) refusedBy(join *attest.Policy, options evidence.Options) string {
	options.Policy = options.Policy.Admitted(join)
	_, err := f.verify(options)
	if err == nil {
		return ""
	}
	return strings.TrimPrefix(err.Error(), founding.EvidenceRefused)
}

// checkReadmission demands the member's bans of the recovered service too. A banned machine could otherwise join it later.
func (r *review) checkReadmission() {
	bans := slices.DeleteFunc(r.baseline.InForce(), func(b Ban) bool { return b.Kind == banUnread })
	switch {
	case !r.Recovery.Hardware || r.offer.IsOpen || len(bans) == 0:
	case r.offer.JoinPolicy == nil:
		r.Readmits = finding(Readmits, "the node does not show its join policy, so nothing shows that your bans hold in the recovered service")
	default:
		bans = admittedBy(bans, r.offer.JoinPolicy)
		_, r.Repeat = enforce(bans, r.offer.JoinPolicy)
	}
	if len(r.Repeat) > 0 {
		r.Readmits = finding(Readmits, "the recovered service would admit what you know as banned: %s", describeBans(bans))
		r.Readmits.Bans = Names(liftable(bans, r.offer.JoinPolicy))
	}
}
