package genesis

import (
	"encoding/json"
	"errors"

	"synod/constitutions"
	"synod/internal/base/reboot"
)

// ServiceCertificateDays is the validity of a managed network's service certificate, and its limit: ten years with
// their leap days. curl and stock SDKs refuse a saved copy after its end, although a renewal keeps the key.
const ServiceCertificateDays = 3653

// OperatorName is the common name in the certificate that a server makes for its operator member.
const OperatorName = "operator"

// OperatorData is the member data of the operator member, which the server adds after the founders.
const OperatorData = `{"hidden_from_applications":true,"is_operator":true,"owner":"Synod managed service"}`

// ErrOwnConstitution is the error for a first application together with the members' own constitution.
var ErrOwnConstitution = errors.New("a first application needs the shipped constitution: leave out your own, or deploy the application by proposal")

// Member is a first member of a service.
type Member struct {
	Certificate, EncryptionKey string // PEM; a member without an encryption key gets no recovery share
	Data                       json.RawMessage
}

// Network is what the founders of a managed network have chosen.
type Network struct {
	Founders        []Member     // without the operator member
	OwnConstitution string       // "" for the shipped one
	Application     *Application // nil if members deploy one later
	Ledger          *Ledger      // nil unless the network is a ledger
	AfterReboot     reboot.Choice
}

// Constitution returns the text with which the service starts.
func (n Network) Constitution() (string, error) {
	text, err := n.withSetup()
	if err != nil {
		return "", err
	}
	return n.withSealing(text)
}

// withSetup returns the constitution with the first application, or with a ledger's settings.
func (n Network) withSetup() (string, error) {
	switch {
	case n.OwnConstitution != "" && n.Application != nil:
		return "", ErrOwnConstitution
	case n.Ledger != nil:
		return n.ledgerConstitution()
	case n.OwnConstitution != "":
		return n.OwnConstitution, nil
	case n.Application != nil:
		return n.Application.constitution(), nil
	}
	return constitutions.Managed(), nil
}

// Threshold returns the number of shares that a recovery needs: those of a majority of their holders.
func (n Network) Threshold() int { return n.holders()/2 + 1 }

// OperatorHoldsShare reports whether the operator member gets a recovery share. A service needs one
// holder, so it does if no founder has an encryption key.
func (n Network) OperatorHoldsShare() bool { return n.holders() == 0 }

func (n Network) holders() (count int) {
	for _, m := range n.Founders {
		if m.EncryptionKey != "" {
			count++
		}
	}
	return count
}
