package recovery

import (
	"cmp"
	"encoding/hex"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"synod/internal/base/words"
	"synod/internal/consortium/majority"
	"synod/internal/crypto/attest"
)

// Ban takes one thing out of any join policy, or is a removal; see removals.go.
type Ban struct {
	// Kind is one of the constants below, or a key of codeIn.
	Kind  string `json:"kind"`
	Value string `json:"value,omitempty"`
	// Limit says what stays allowed, such as the lowest version.
	Limit string `json:"limit,omitempty"`
	// Key is that of a removed user, if no other user has kept it. The removal then covers its other certificates.
	Key string `json:"key,omitempty"`
	// Proposal is the one in which the member has voted for the ban, or "".
	Proposal string `json:"proposal,omitempty"`
	// Turn counts how often the ban was lifted or renewed. So the newer of two copies has the higher one.
	Turn int `json:"turn,omitempty"`
}

// The kinds of bans, besides those of code.
const (
	banEndorsement = "snp_uvm_endorsement" // Value has the DID and the feed, and Limit the lowest version or ""
	banFirmware    = "snp_firmware"        // Value is the CPUID, and Limit the lowest version or ""
	banChip        = "snp_chip"
	banOtherChips  = "other_snp_chips" // Limit has the allowed ones
	banFlag        = "snp_platform_flag"
	banEvaluation  = "tdx_evaluation"
	banGrace       = "tdx_grace_period" // Value is the TCB date of a period that has ended
	banUnread      = "proposal"         // Value is a proposal whose effect the member could not compute
	banRecovery    = "recovery"         // Value is the key of a recovery whose own ledger refuses its node. It is only stored once lifted
)

// codeIn returns the lists of code, by the names that their actions have after "remove_".
func codeIn(p *attest.Policy) map[string][]string {
	return map[string][]string{
		"snp_measurement": p.SNP.Measurements, "snp_host_data": slices.Collect(maps.Keys(p.SNP.HostData)),
		"tdx_measurement": p.TDX.Measurements, "tdx_host_data": p.TDX.HostData,
		"azure_cvm_measurement": p.AzureCVM.Measurements, "azure_cvm_host_data": p.AzureCVM.HostData,
	}
}

func (b Ban) isLifted() bool { return b.Turn%2 == 1 }

func (b Ban) subject() Ban { return Ban{Kind: b.Kind, Value: b.Value, Limit: b.Limit} }

func (b Ban) isSame(other Ban) bool { return b.subject() == other.subject() }

// Name is what a member passes to lift the ban.
func (b Ban) Name() string {
	switch b.Kind {
	case banOtherChips:
		return "other-chips"
	case banRole:
		return b.Kind + ":" + b.Limit + ":" + b.Value
	case banEvaluation, banGrace, banUnread, banRecovery, banMember, banUser, banKey, banPermit:
		return b.Kind + ":" + b.Value
	case banEndorsement, banFirmware, banFlag:
		return strings.TrimSuffix(strings.ReplaceAll(b.Value, " ", ":")+":"+b.Limit, ":")
	}
	return b.Value
}

// String says what is banned. A host may have chosen the values, so they are quoted and cut.
func (b Ban) String() string {
	switch b.Kind {
	case banEndorsement:
		return fmt.Sprintf("machine images with the endorsement %.300q%s", b.Value, b.below())
	case banFirmware:
		return fmt.Sprintf("firmware of the CPU %.8q%s", b.Value, b.below())
	case banChip:
		return fmt.Sprintf("the chip %.128q", b.Value)
	case banOtherChips:
		return fmt.Sprintf("all chips outside a list of %d", len(strings.Fields(b.Limit)))
	case banFlag:
		return fmt.Sprintf("machines on which %.60q is not %.5s", b.Value, b.Limit)
	case banEvaluation:
		return fmt.Sprintf("Intel's TCB evaluations before number %.10s", b.Value)
	case banGrace:
		return fmt.Sprintf("outdated firmware on Intel TDX with the TCB date %.10q", b.Value)
	case banUnread:
		return "the code that proposal " + words.ShortID(b.Value) + " withdraws"
	case banMember, banUser:
		return fmt.Sprintf("the %s %.64q", b.Kind, b.Value)
	case banPermit:
		return fmt.Sprintf("the permit %.200q", b.Value)
	case banKey:
		return fmt.Sprintf("the key %.64q in the ledger", b.Value)
	case banRole:
		return fmt.Sprintf("the role %.300q of the ledger's user %.256q", b.Limit, b.Value)
	case banRecovery:
		return "the node of the recovery " + words.ShortID(b.Value)
	}
	return fmt.Sprintf("the %s %.96q", strings.ReplaceAll(b.argument(), "_", " "), b.Value)
}

func (b Ban) below() string {
	if b.Limit == "" {
		return ""
	}
	return fmt.Sprintf(" below version %.20q", b.Limit)
}

// argument is for a ban of code.
func (b Ban) argument() string {
	if strings.HasSuffix(b.Kind, "host_data") {
		return "host_data"
	}
	return "measurement"
}

type object = map[string]any

func action(name string, args object) *majority.Action {
	return &majority.Action{Name: name, Args: args}
}

// actionFor returns the action that takes the banned thing out of a join policy, or nil if that does not admit it.
func (b Ban) actionFor(p *attest.Policy) *majority.Action {
	onAMD, onIntel := len(p.SNP.TCBVersions) > 0, len(p.TDX.Measurements) > 0
	switch b.Kind {
	case banEndorsement:
		return b.forEndorsement(p)
	case banFirmware:
		return b.forFirmware(p)
	case banChip, banOtherChips:
		return b.forChips(p)
	case banFlag:
		flags := maps.Clone(p.SNP.PlatformFlags)
		put(&flags, b.Value, b.Limit == "true")
		if onAMD && !maps.Equal(flags, p.SNP.PlatformFlags) {
			return action("set_snp_platform_flags", object{"flags": flags})
		}
	case banEvaluation:
		if onIntel && uint64(p.TDX.MinimumEvaluation) < number(b.Value) {
			return action("set_tdx_minimum_tcb_evaluation", object{"number": number(b.Value)})
		}
	case banGrace:
		if p.TDX.GracePeriod.Covers(b.Value) {
			return action("remove_tdx_grace_period", object{})
		}
	default:
		if slices.Contains(codeIn(p)[b.Kind], b.Value) {
			return action("remove_"+b.Kind, object{b.argument(): b.Value})
		}
	}
	return nil
}

func (b Ban) forEndorsement(p *attest.Policy) *majority.Action {
	did, feed, _ := strings.Cut(b.Value, " ")
	minimum, isAdmitted := p.SNP.UVMEndorsements[did][feed]
	switch {
	case isAdmitted && b.Limit == "":
		return action("remove_snp_uvm_endorsement", object{"did": did, "feed": feed})
	case isAdmitted && number(minimum.SVN) < number(b.Limit):
		return action("add_snp_uvm_endorsement", object{"did": did, "feed": feed, "svn": b.Limit})
	}
	return nil
}

// forFirmware compares part by part: each byte of a version is that of another component.
func (b Ban) forFirmware(p *attest.Policy) *majority.Action {
	present, err := p.SNP.TCBVersions[b.Value].Version(b.Value)
	if err != nil {
		return nil // no firmware of this CPU is admitted
	}
	raised, _ := hex.DecodeString(present)
	least, _ := hex.DecodeString(b.Limit)
	if len(least) != len(raised) {
		return action("remove_snp_minimum_tcb_version", object{"cpuid": b.Value})
	}
	for i := range raised {
		raised[i] = max(raised[i], least[i])
	}
	if hex.EncodeToString(raised) == present {
		return nil
	}
	return action("set_snp_minimum_tcb_version_hex", object{"cpuid": b.Value, "tcb_version": hex.EncodeToString(raised)})
}

// noChip stands for an empty list of chips, which would admit all.
const noChip = "none"

func (b Ban) forChips(p *attest.Policy) *majority.Action {
	allowed := strings.Fields(b.Limit)
	kept := slices.DeleteFunc(slices.Clone(p.SNP.Chips), func(chip string) bool {
		return chip == b.Value || (b.Kind == banOtherChips && chip != noChip && !slices.Contains(allowed, chip))
	})
	switch {
	case len(p.SNP.TCBVersions) == 0, len(kept) > 0 && len(kept) == len(p.SNP.Chips):
		return nil
	case len(p.SNP.Chips) == 0:
		kept = allowed
	}
	if len(kept) == 0 {
		kept = []string{noChip}
	}
	return action("set_snp_chips", object{"chip_ids": kept})
}

// number returns 0 for any other text.
func number(text string) uint64 {
	n, _ := strconv.ParseUint(text, 10, 64)
	return n
}

// bansBetween returns what one join policy admits, and another does not.
func bansBetween(wide, narrow *attest.Policy) []Ban {
	var bans []Ban
	for kind, list := range codeIn(wide) {
		for _, value := range list {
			bans = append(bans, Ban{Kind: kind, Value: value})
		}
	}
	for did, feeds := range wide.SNP.UVMEndorsements {
		for feed := range feeds {
			bans = append(bans, Ban{Kind: banEndorsement, Value: did + " " + feed, Limit: narrow.SNP.UVMEndorsements[did][feed].SVN})
		}
	}
	for cpuid := range wide.SNP.TCBVersions {
		least, _ := narrow.SNP.TCBVersions[cpuid].Version(cpuid) // without one, all firmware is banned
		bans = append(bans, Ban{Kind: banFirmware, Value: cpuid, Limit: least})
	}
	for _, chip := range wide.SNP.Chips {
		bans = append(bans, Ban{Kind: banChip, Value: chip})
	}
	if len(wide.SNP.Chips) == 0 && len(narrow.SNP.Chips) > 0 {
		bans = append(bans, Ban{Kind: banOtherChips, Limit: strings.Join(slices.Sorted(slices.Values(narrow.SNP.Chips)), " ")})
	}
	for name, value := range narrow.SNP.PlatformFlags {
		bans = append(bans, Ban{Kind: banFlag, Value: name, Limit: strconv.FormatBool(value)})
	}
	if wide.TDX.MinimumEvaluation > 0 { // without one, no node joins on TDX
		bans = append(bans, Ban{Kind: banEvaluation, Value: fmt.Sprint(narrow.TDX.MinimumEvaluation)})
	}
	if wide.TDX.GracePeriod != nil {
		bans = append(bans, Ban{Kind: banGrace, Value: wide.TDX.GracePeriod.TCBDate})
	}
	bans = slices.DeleteFunc(bans, func(b Ban) bool { return b.actionFor(wide) == nil || b.actionFor(narrow) != nil })
	slices.SortFunc(bans, compareBans)
	return bans
}

func compareBans(a, b Ban) int {
	return cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Value, b.Value), cmp.Compare(a.Limit, b.Limit))
}

// enforce returns a join policy without the banned things, and the actions that lead there.
func enforce(bans []Ban, p *attest.Policy) (*attest.Policy, []majority.Action) {
	var actions []majority.Action
	for _, b := range bans {
		a := b.actionFor(p)
		if a != nil {
			actions = append(actions, *a)
			p = policyAfter(p, []majority.Action{*a})
		}
	}
	return p, actions
}

// admittedBy returns the bans whose things a join policy admits.
func admittedBy(bans []Ban, p *attest.Policy) []Ban {
	return slices.DeleteFunc(slices.Clone(bans), func(b Ban) bool { return b.actionFor(p) == nil })
}

// List puts bans into words.
func List(bans []Ban) string {
	var texts []string
	for _, b := range bans {
		texts = append(texts, b.String())
	}
	return strings.Join(texts, ", ")
}

// Names returns the Name of each ban.
func Names(bans []Ban) []string {
	var names []string
	for _, b := range bans {
		names = appendNew(names, b.Name())
	}
	return names
}
