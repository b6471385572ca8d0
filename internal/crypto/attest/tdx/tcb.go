package tdx

import (
	"bytes"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
)

// hexBytes is a byte string in JSON. Intel uses both cases.
type hexBytes []byte

// UnmarshalText decodes hex digits.
func (h *hexBytes) UnmarshalText(text []byte) (err error) {
	*h, err = hex.DecodeString(string(text))
	return err
}

// header has the members that both signed parts of the collateral have.
type header struct {
	ID         string    `json:"id"`
	Version    int       `json:"version"`
	Issued     time.Time `json:"issueDate"`
	NextUpdate time.Time `json:"nextUpdate"`
	Evaluation uint32    `json:"tcbEvaluationDataNumber"`
}

// tcbInfo lists the versions of firmware of one family, newest first.
type tcbInfo struct {
	header
	Family  hexBytes `json:"fmspc"`
	PCEID   hexBytes `json:"pceId"`
	Type    int      `json:"tcbType"`
	Module  module   `json:"tdxModule"`
	Modules []module `json:"tdxModuleIdentities"`
	Levels  []level  `json:"tcbLevels"`
}

// module describes the TDX modules of one major version.
type module struct {
	ID         string   `json:"id"`
	Signer     hexBytes `json:"mrsigner"`
	Attributes hexBytes `json:"attributes"`
	Mask       hexBytes `json:"attributesMask"`
	Levels     []level  `json:"tcbLevels"`
}

// qeIdentity describes Intel's quoting enclave.
type qeIdentity struct {
	header
	MiscSelect     hexBytes `json:"miscselect"`
	MiscSelectMask hexBytes `json:"miscselectMask"`
	Attributes     hexBytes `json:"attributes"`
	Mask           hexBytes `json:"attributesMask"`
	Signer         hexBytes `json:"mrsigner"`
	Product        int      `json:"isvprodid"`
	Levels         []level  `json:"tcbLevels"`
}

type component struct {
	SVN int `json:"svn"`
}

// level gives a status to all versions that reach it, and no earlier level. Modules and enclaves
// have only SVN, CPUs the others.
type level struct {
	TCB struct {
		SVN    int         `json:"isvsvn"`
		SGX    []component `json:"sgxtcbcomponents"`
		PCESVN int         `json:"pcesvn"`
		TDX    []component `json:"tdxtcbcomponents"`
	} `json:"tcb"`
	Date       time.Time `json:"tcbDate"`
	Status     string    `json:"tcbStatus"`
	Advisories []string  `json:"advisoryIDs"`
}

// outdated collects the parts of a machine that have the status OutOfDate.
type outdated struct {
	allowed bool      // otherwise such a part is an error
	parts   []string  // for people
	oldest  time.Time // of their TCB dates
}

// checkLevel returns nil if the first level that is reached is up to date, or if it is out of date and
// that is allowed. OutOfDateConfigurationNeeded never is: it was ConfigurationNeeded before the update.
func (o *outdated) checkLevel(what string, levels []level, reached func(level) bool) error {
	const advice = "the host's operator has to update it, and then to restart the guest"
	at := slices.IndexFunc(levels, reached)
	if at < 0 {
		return fmt.Errorf("%w: no matching TCB level found: %s is older than all that Intel lists: %s", ErrRejected, what, advice)
	}
	l := levels[at]
	if l.Status == "UpToDate" {
		return nil
	}
	advisories := ""
	if len(l.Advisories) > 0 {
		advisories = " (" + strings.Join(l.Advisories, ", ") + ")"
	}
	if l.Status != "OutOfDate" || l.Date.IsZero() {
		return fmt.Errorf("%w: %s has the TCB status %s%s, not UpToDate: %s", ErrRejected, what, l.Status, advisories, advice)
	}
	if !o.allowed {
		return fmt.Errorf("%w: %s has %w%s, not UpToDate, and no grace period accepts its TCB date %s: %s", ErrRejected, what, ErrOutOfDate, advisories, day(l.Date), advice)
	}
	if len(o.parts) == 0 || l.Date.Before(o.oldest) {
		o.oldest = l.Date
	}
	if !slices.Contains(o.parts, what+advisories) { // a quote of version 5 has two versions
		o.parts = append(o.parts, what+advisories)
	}
	return nil
}

// masked reports whether the bits of a value that a mask selects are as wanted.
func masked(value, mask, want []byte) bool {
	if len(mask) != len(value) || len(want) != len(value) {
		return false
	}
	for i := range value {
		if value[i]&mask[i] != want[i] {
			return false
		}
	}
	return true
}

// check returns nil if the firmware and the TDX module of a quote pass checkLevel.
func (t *tcbInfo) check(c cpu, b body, old *outdated) error {
	switch {
	case t.ID != "TDX" || t.Version != 3 || t.Type != 0:
		return fmt.Errorf("the collateral's tcbInfo is for %s, of version %d and type %d: want TDX, 3 and 0", t.ID, t.Version, t.Type)
	case hex.EncodeToString(t.Family) != c.family || hex.EncodeToString(t.PCEID) != c.pceID:
		return fmt.Errorf("the collateral is for family %x and PCE %x, but the CPU has %s and %s", t.Family, t.PCEID, c.family, c.pceID)
	}
	for _, svn := range b.versions() {
		err := t.checkVersion(c, b, svn, old)
		if err != nil {
			return err
		}
	}
	return nil
}

func (t *tcbInfo) checkVersion(c cpu, b body, svn [16]byte, old *outdated) error {
	// Since TDX 1.5, the first two components are the module's minor and major version, and
	// each major version has levels of its own.
	m, first := t.Module, 0
	if minor, major := int(svn[0]), svn[1]; major > 0 {
		id := fmt.Sprintf("TDX_%02X", major)
		at := slices.IndexFunc(t.Modules, func(m module) bool { return strings.EqualFold(m.ID, id) })
		if at < 0 {
			return fmt.Errorf("the collateral does not list the TDX module %s: get the current one", id)
		}
		m, first = t.Modules[at], 2
		err := old.checkLevel(fmt.Sprintf("the TDX module (%s, version %d)", id, minor), m.Levels, func(l level) bool { return minor >= l.TCB.SVN })
		if err != nil {
			return err
		}
	}
	if !bytes.Equal(b.moduleSigner(), m.Signer) || !masked(b.moduleAttributes(), m.Mask, m.Attributes) {
		return errors.New("the TDX module is not the one in Intel's collateral")
	}
	return old.checkLevel("the CPU's firmware", t.Levels, func(l level) bool {
		if len(l.TCB.SGX) != len(c.components) || len(l.TCB.TDX) != len(svn) {
			return false
		}
		for i := range svn {
			if c.components[i] < l.TCB.SGX[i].SVN || i >= first && int(svn[i]) < l.TCB.TDX[i].SVN {
				return false
			}
		}
		return c.pceSVN >= l.TCB.PCESVN
	})
}

// errEnclave matters because the PCK signs the report of any enclave that the host lets ask.
var errEnclave = errors.New("the quoting enclave is not Intel's production enclave for TDX")

// check returns nil if a report is of Intel's quoting enclave, and that passes checkLevel.
func (id *qeIdentity) check(e enclaveReport, old *outdated) error {
	if id.ID != "TD_QE" || id.Version != 2 {
		return fmt.Errorf("the collateral's enclaveIdentity is for %s, of version %d: want TD_QE and 2", id.ID, id.Version)
	}
	if !bytes.Equal(e.signer(), id.Signer) || e.product() != id.Product ||
		!masked(e.attributes(), id.Mask, id.Attributes) || !masked(e.miscSelect(), id.MiscSelectMask, id.MiscSelect) {
		return errEnclave
	}
	return old.checkLevel(fmt.Sprintf("the quoting enclave (version %d)", e.version()), id.Levels, func(l level) bool { return e.version() >= l.TCB.SVN })
}

// The identity of the quoting enclave in Intel's collateral since 2023.
const (
	enclaveSigner  = "dc9e2a7c6f948f17474e34a7fc43ed030f7c1563f1babddf6340c82e0e54a8c5"
	enclaveProduct = 2
)

// checkKnown stands in for the collateral's identity.
func (e enclaveReport) checkKnown() error {
	const debug = 1 << 1
	if hex.EncodeToString(e.signer()) != enclaveSigner || e.product() != enclaveProduct || e.attributes()[0]&debug != 0 {
		return errEnclave
	}
	return nil
}
