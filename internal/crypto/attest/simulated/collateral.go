package simulated

import (
	"cmp"
	"crypto/rand"
	"crypto/x509"
	"fmt"
	"math/big"
	"strings"
	"time"

	"synod/internal/crypto/attest/tdx"
)

// The TCB dates of a simulated CPU's versions, and of the versions before them.
const (
	TCBDate      = "2024-11-13"
	OlderTCBDate = "2024-03-13"
)

// Collateral is what Intel says of a CPU. The zero value has it as up to date.
type Collateral struct {
	// Evaluation is the tcbEvaluationDataNumber; 0 is 18.
	Evaluation uint32
	// Status is that of the CPU's firmware, ModuleStatus that of the TDX module, and EnclaveStatus
	// that of the quoting enclave; "" is UpToDate. Their TCB date is TCBDate.
	Status, ModuleStatus, EnclaveStatus string
	// Issued begins the 30 days of the collateral; zero is now.
	Issued time.Time
	// Revoked, IssuerRevoked and SignerRevoked revoke the certificates of the CPU, of its issuer,
	// and of the key that signs collateral.
	Revoked, IssuerRevoked, SignerRevoked bool
}

// Collateral returns signed collateral.
func (c *TDXCPU) Collateral(says Collateral) (*tdx.Collateral, error) {
	return c.EditedCollateral(says, func(text string) string { return text })
}

// EditedCollateral is like Collateral. edit can change the JSON of tcbInfo and of enclaveIdentity
// before each is signed.
func (c *TDXCPU) EditedCollateral(says Collateral, edit func(string) string) (*tdx.Collateral, error) {
	issued := cmp.Or(says.Issued, time.Now()).UTC().Truncate(time.Second)
	next := issued.AddDate(0, 0, 30)
	dates := fmt.Sprintf(`"issueDate":%q,"nextUpdate":%q,"tcbEvaluationDataNumber":%d`, issued.Format(time.RFC3339), next.Format(time.RFC3339), cmp.Or(says.Evaluation, 18))
	module := `"mrsigner":"` + strings.Repeat("0", 96) + `","attributes":"0000000000000000","attributesMask":"FFFFFFFFFFFFFFFF"`
	level := func(tcb, date, status string) string {
		return fmt.Sprintf(`{"tcb":{%s},"tcbDate":"%sT00:00:00Z","tcbStatus":%q}`, tcb, date, status)
	}
	// Each list has the CPU's version, and the one before it as out of date.
	levels := func(tcb func(older int) string, status string) string {
		return `"tcbLevels":[` + level(tcb(0), TCBDate, cmp.Or(status, "UpToDate")) + "," + level(tcb(1), OlderTCBDate, "OutOfDate") + "]"
	}
	svn := func(newest int) func(int) string {
		return func(older int) string { return fmt.Sprintf(`"isvsvn":%d`, newest-older) }
	}
	firmware := func(older int) string {
		component := fmt.Sprintf(`{"svn":%d}`, componentSVN-older)
		return fmt.Sprintf(`"sgxtcbcomponents":[%s],"pcesvn":%d,"tdxtcbcomponents":[{"svn":5},{"svn":0},%s%s]`,
			component+strings.Repeat(","+component, 15), pceSVN, component, strings.Repeat(`,{"svn":0}`, 13))
	}
	out := &tdx.Collateral{Signer: c.intel.signer.cert.Raw}
	for _, part := range []struct {
		to         *[]byte
		name, text string
	}{
		{&out.TCBInfo, "tcbInfo", fmt.Sprintf(`{"id":"TDX","version":3,%s,"fmspc":%q,"pceId":"0000","tcbType":0,"tdxModule":{%s},"tdxModuleIdentities":[{"id":"TDX_01",%[3]s,%s}],%s}`,
			dates, Family, module, levels(svn(moduleSVN), says.ModuleStatus), levels(firmware, says.Status))},
		{&out.QEIdentity, "enclaveIdentity", fmt.Sprintf(`{"id":"TD_QE","version":2,%s,"miscselect":"00000000","miscselectMask":"FFFFFFFF",`+
			`"attributes":"11000000000000000000000000000000","attributesMask":"FBFFFFFFFFFFFFFF0000000000000000","mrsigner":%q,"isvprodid":2,%s}`,
			dates, enclaveSigner, levels(svn(enclaveSVN), says.EnclaveStatus))},
	} {
		text := edit(part.text)
		signature, err := sign(c.intel.signer.key, []byte(text))
		if err != nil {
			return nil, err
		}
		*part.to = fmt.Appendf(nil, `{%q:%s,"signature":"%x"}`, part.name, text, signature)
	}
	list := func(issuer authority, revoked map[*x509.Certificate]bool) ([]byte, error) {
		l := &x509.RevocationList{Number: big.NewInt(1), ThisUpdate: issued, NextUpdate: next}
		for cert, is := range revoked {
			if is {
				l.RevokedCertificateEntries = append(l.RevokedCertificateEntries, x509.RevocationListEntry{SerialNumber: cert.SerialNumber, RevocationTime: issued})
			}
		}
		return x509.CreateRevocationList(rand.Reader, l, issuer.cert, issuer.key)
	}
	var err error
	if out.PCKCRL, err = list(c.intel.platform, map[*x509.Certificate]bool{c.pck.cert: says.Revoked}); err != nil {
		return nil, err
	}
	out.RootCRL, err = list(c.intel.root, map[*x509.Certificate]bool{c.intel.platform.cert: says.IssuerRevoked, c.intel.signer.cert: says.SignerRevoked})
	return out, err
}

// IssuerChains returns what Intel's responses have in their headers, in PEM: the certificates
// above the collateral, and those above the list of revoked CPUs.
func (c *TDXCPU) IssuerChains() (collateral, list []byte) {
	return append(c.intel.signer.pem(), c.intel.root.pem()...), append(c.intel.platform.pem(), c.intel.root.pem()...)
}
