package tdx

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"
)

// Response is a response of Intel's Provisioning Certification Service, version 4.
type Response struct {
	Body []byte `json:"body"`
	// IssuerChain is the header that ends in -Issuer-Chain: certificates in PEM, URL-encoded.
	IssuerChain string `json:"issuerChain,omitempty"`
}

// Collateral is what Intel says of one family of CPUs. The revocation lists are optional.
type Collateral struct {
	TCBInfo    Response `json:"tcbInfo"`    // /tdx/certification/v4/tcb?fmspc=FAMILY
	QEIdentity Response `json:"qeIdentity"` // /tdx/certification/v4/qe/identity
	PCKCRL     Response `json:"pckCrl"`     // /sgx/certification/v4/pckcrl?ca=platform&encoding=der
	RootCRL    Response `json:"rootCrl"`    // https://certificates.trustedservices.intel.com/IntelSGXRootCA.der
}

// tcbInfo has the members of TCBInfo that select collateral. They are unverified.
func (c *Collateral) tcbInfo() (family string, issued time.Time) {
	var body struct {
		TCBInfo struct {
			Family string    `json:"fmspc"`
			Issued time.Time `json:"issueDate"`
		} `json:"tcbInfo"`
	}
	if json.Unmarshal(c.TCBInfo.Body, &body) != nil {
		return "", time.Time{}
	}
	return body.TCBInfo.Family, body.TCBInfo.Issued
}

func (c *Collateral) family() string {
	family, _ := c.tcbInfo()
	return family
}

// Issued returns the date of the collateral: recorded quotes are verified at this time.
func (c *Collateral) Issued() time.Time {
	_, issued := c.tcbInfo()
	return issued
}

// hasRevocations reports whether there are revocation lists. One without the other is an error.
func (c *Collateral) hasRevocations() (bool, error) {
	pck, root := len(c.PCKCRL.Body) > 0, len(c.RootCRL.Body) > 0
	if pck != root {
		return false, errors.New("want both revocation lists, of Intel's root and of the authority for CPUs, or none")
	}
	return pck, nil
}

// offline responds to the library's requests from collateral, and never from the network.
type offline struct{ *Collateral }

var errOffline = errors.New("not in the collateral")

// Get returns the response for an address of Intel's service.
func (o offline) Get(url string) (map[string][]string, []byte, error) {
	if o.Collateral == nil {
		return nil, nil, errOffline
	}
	switch {
	case strings.Contains(url, "/tdx/certification/v4/tcb?"):
		return signed(o.TCBInfo, "Tcb-Info-Issuer-Chain", "tcbInfo")
	case strings.HasSuffix(url, "/tdx/certification/v4/qe/identity"):
		return signed(o.QEIdentity, "Sgx-Enclave-Identity-Issuer-Chain", "enclaveIdentity")
	case strings.Contains(url, "/sgx/certification/v4/pckcrl?"):
		return map[string][]string{"Sgx-Pck-Crl-Issuer-Chain": {o.PCKCRL.IssuerChain}}, o.PCKCRL.Body, nil
	case strings.HasSuffix(url, "/IntelSGXRootCA.der"):
		return nil, o.RootCRL.Body, nil
	}
	return nil, nil, fmt.Errorf("%w: %s", errOffline, url)
}

// signed returns a response with only its signed member and the signature. The library reads
// the member twice, once by its exact name to verify it and once in any case to use it: another
// spelling would be used without having been verified.
func signed(r Response, header, member string) (map[string][]string, []byte, error) {
	var all map[string]json.RawMessage
	if err := json.Unmarshal(r.Body, &all); err != nil {
		return nil, nil, err
	}
	body := fmt.Appendf(nil, `{%q:%s,"signature":%s}`, member, all[member], all["signature"])
	return map[string][]string{header: {r.IssuerChain}}, body, nil
}
