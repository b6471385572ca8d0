package charter

import (
	"cmp"
	"crypto/ecdsa"
	"crypto/elliptic"
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"strings"

	"synod/internal/base/reboot"
	"synod/internal/consortium/genesis"
	"synod/internal/consortium/rules"
	"synod/internal/crypto/anykey"
	"synod/internal/crypto/identity"
	"synod/internal/ledgerapp/wire"
	"synod/internal/store/founding"
	"synod/internal/trust/evidence"
)

// Options is a founder's input besides the request.
type Options struct {
	Name   string           // of the network
	Policy *evidence.Policy // has the allowed code; may be nil
	// Example returns the first application with a name in lower case, other than the sample. For a name
	// that is no example it returns nil. Without this function, there are no examples.
	Example func(name string) (*genesis.Application, error)
	Entra   genesis.Entra
}

// request is the part of a PUT to the management API that decides what is founded.
type request struct {
	Members []struct {
		Certificate   string          `json:"certificate"`
		EncryptionKey string          `json:"encryptionkey"`
		Tags          json.RawMessage `json:"tags"`
	} `json:"memberIdentityCertificates"`
	DeploymentType struct {
		Application string `json:"appSourceUri"`
	} `json:"deploymentType"`
	Constitution string              `json:"constitution"`
	AfterReboot  string              `json:"afterReboot"`
	Kind         string              `json:"kind"`
	LedgerType   string              `json:"ledgerType"`
	CertUsers    []genesis.CertUser  `json:"certBasedSecurityPrincipals"`
	EntraUsers   []genesis.EntraUser `json:"aadBasedSecurityPrincipals"`
}

// ErrOperatorVotes refuses a managed network whose operator member, which is active before any founder, would decide alone.
var ErrOperatorVotes = errors.New("the constitution counts the vote of the operator, who could then decide alone until a founder has joined: " +
	"build yours from the constitution managed, with synod constitution join managed")

// FromRequest returns the charter of the network that a request to the management API creates. body
// must be what the founder sends, and never what a server returns.
func FromRequest(body []byte, o Options) (*Charter, error) {
	var resource struct {
		Properties request `json:"properties"`
	}
	err := json.Unmarshal(body, &resource)
	if err != nil {
		return nil, fmt.Errorf("read the request: %w", err)
	}
	r := resource.Properties
	if rules.Of(r.Constitution).Voting.CountsOperators() {
		return nil, ErrOperatorVotes
	}
	n := genesis.Network{OwnConstitution: r.Constitution}
	n.AfterReboot, err = reboot.Parse(r.AfterReboot)
	if err != nil {
		return nil, fmt.Errorf("afterReboot: %w", err)
	}
	for _, m := range r.Members {
		founder := genesis.Member{Certificate: standardPEM(m.Certificate), EncryptionKey: standardPEM(m.EncryptionKey)}
		if data := canonical(m.Tags); data != "null" && data != `""` {
			founder.Data = json.RawMessage(data)
		}
		n.Founders = append(n.Founders, founder)
	}
	application := strings.ToLower(r.DeploymentType.Application)
	switch {
	case r.Kind != "":
		err = r.addLedger(&n, o.Entra)
	case application == "sample":
		n.Application, err = genesis.Sample()
	case o.Example != nil:
		n.Application, err = o.Example(application)
	}
	if err != nil {
		return nil, err
	}
	return FromNetwork(n, application, o)
}

// FromNetwork returns the charter of a managed network. application is the name of n.Application. It
// uses only Name and Policy of the options.
func FromNetwork(n genesis.Network, application string, o Options) (*Charter, error) {
	text, err := n.Constitution()
	if err != nil {
		return nil, err
	}
	c := &Charter{
		Format: Format, Name: o.Name, AfterReboot: n.AfterReboot.Words().Name, Members: []Member{},
		Operator:     &Operator{Data: json.RawMessage(genesis.OperatorData), Share: n.OperatorHoldsShare()},
		Threshold:    uint64(n.Threshold()), //nolint:gosec // it is at least 1
		Constitution: founding.ConstitutionDigest(text),
		Limits:       Limits{ServiceCertificateDays: genesis.ServiceCertificateDays},
	}
	if n.OwnConstitution != "" {
		c.OwnConstitution = founding.ConstitutionDigest(n.OwnConstitution)
	}
	for _, m := range n.Founders {
		var tags struct {
			Identifier string `json:"identifier"`
		}
		_ = json.Unmarshal(m.Data, &tags) // a member needs no name
		c.Members = append(c.Members, Member{Name: tags.Identifier, Certificate: m.Certificate, EncryptionKey: m.EncryptionKey, Data: m.Data})
	}
	if n.Ledger != nil {
		c.LedgerSetup, _ = cutSetup(text)
	} else if n.Application != nil {
		digest, err := installedDigest(n.Application.Bundle)
		if err != nil {
			return nil, fmt.Errorf("read the application %s: %w", application, err)
		}
		c.Application = &Application{Name: application, Digest: digest}
	}
	if err := c.SetCode(o.Policy); err != nil {
		return nil, err
	}
	return c, c.validate()
}

// addLedger adds a ledger's settings, with the defaults of the management API.
func (r *request) addLedger(n *genesis.Network, entra genesis.Entra) error {
	n.Ledger = &genesis.Ledger{Type: capitalized(cmp.Or(r.LedgerType, wire.Private)), Entra: entra}
	for _, u := range r.CertUsers {
		u = genesis.CertUser{Cert: standardPEM(u.Cert), Role: capitalized(u.Role)}
		n.Ledger.CertUsers = append(n.Ledger.CertUsers, u)
		if len(r.Members) == 0 && u.Role == "Administrator" && signsProposals(u.Cert) {
			n.Founders = append(n.Founders, genesis.Member{Certificate: u.Cert})
		}
	}
	for _, u := range r.EntraUsers {
		if u.TenantID == "" {
			return fmt.Errorf("the principal %.40q has no tenantId, so the server would choose who issues its tokens: add the tenantId", u.PrincipalID)
		}
		u.Role = capitalized(u.Role)
		n.Ledger.EntraUsers = append(n.Ledger.EntraUsers, u)
	}
	return nil
}

// capitalized spells a role or a ledger's type, which the management API takes in any case.
func capitalized(word string) string {
	first := min(len(word), 1)
	return strings.ToUpper(word[:first]) + strings.ToLower(word[first:])
}

func signsProposals(certificate string) bool {
	cert, err := identity.ParseCertPEM([]byte(certificate))
	if err != nil {
		return false
	}
	key, ok := cert.PublicKey.(*ecdsa.PublicKey)
	return ok && key.Curve != elliptic.P224()
}

var pemBlock = regexp.MustCompile(`^-----BEGIN ([A-Z ]+)-----([A-Za-z0-9+/=\s]*)-----END [A-Z ]+-----$`)

// standardPEM spells a certificate or a key as the management API stores it, which also takes a chain,
// or a block on a single line. It leaves other text for Charter.validate to refuse.
func standardPEM(text string) string {
	if leaf, err := anykey.Leaf([]byte(text)); err == nil {
		return identity.CertPEM(leaf.Raw)
	}
	text = strings.Trim(strings.ReplaceAll(text, `\n`, "\n"), "\x00\n\r\t ")
	parts := pemBlock.FindStringSubmatch(text)
	if parts == nil {
		return text
	}
	der, err := base64.StdEncoding.DecodeString(strings.Join(strings.Fields(parts[2]), ""))
	if err != nil {
		return text
	}
	return string(pem.EncodeToMemory(&pem.Block{Type: parts[1], Bytes: der}))
}

// installedDigest returns the digest that a bundle has after the shipped set_js_app has stored it.
func installedDigest(text []byte) (string, error) {
	var bundle struct {
		Metadata evidence.Manifest `json:"metadata"`
		Modules  []struct {
			Name   string `json:"name"`
			Source string `json:"module"`
		} `json:"modules"`
	}
	if err := json.Unmarshal(text, &bundle); err != nil {
		return "", err
	}
	application := evidence.Application{Endpoints: bundle.Metadata.ByMethod(), Modules: map[string]string{}}
	for _, properties := range application.Endpoints {
		maps.DeleteFunc(properties, func(_, value string) bool { return value == `""` })
		properties["forwarding_required"] = cmp.Or(properties["forwarding_required"], `"always"`)
	}
	for _, m := range bundle.Modules {
		application.Modules[m.Name] = m.Source
	}
	return application.Digest()
}
