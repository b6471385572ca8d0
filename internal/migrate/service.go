package migrate

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"
	"time"

	"synod/internal/base/textfile"
	"synod/internal/crypto/identity"
	"synod/internal/crypto/trusted"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
	"synod/internal/store/tree"
)

// expectedKeys returns the keys of --service-cert, or else the key of the certificates among the files. It returns
// nil if only the ledger has one.
func (p *Plan) expectedKeys(found *files) (trusted.List, error) {
	paths := found.certificates
	if p.options.ServiceCert != "" {
		paths = []string{p.options.ServiceCert}
	}
	var expected trusted.List
	for _, path := range paths {
		pem, err := textfile.ReadPEM(path)
		if err != nil {
			return nil, err
		}
		keys, err := trusted.ParseList(pem)
		switch {
		case err != nil:
			return nil, fmt.Errorf("%s is not a certificate in PEM", path)
		case expected != nil && expected.String() != keys.String():
			return nil, fmt.Errorf("%s and %s are of different identities: name the service's last one with --service-cert", paths[0], path)
		}
		expected = keys
	}
	return expected, nil
}

// signedBy reports whether one of the keys has made the last signature of a history.
func (h *history) signedBy(keys trusted.List) bool {
	cert, err := identity.ParseCertPEM([]byte(h.service.Cert))
	if err != nil {
		return false
	}
	_, ok := keys.Match(cert)
	return ok
}

// verdict is "verified" only with the user's key. Whoever wrote the ledger could also put a certificate beside it.
func (p *Plan) verdict(h *history, expected trusted.List) string {
	if p.options.ServiceCert != "" && h.signedBy(expected) {
		return "verified"
	}
	return "consistent"
}

// releaseOf tells the release from the tables, because a ledger does not record it.
func releaseOf(state *kv.Tx) string {
	switch {
	case hasSecondIdentity(state):
		return "8"
	case tree.LastIsCOSEOnly(state), state.Len(tables.CCFSnapshotStatus)+state.Len(tables.CCFSigningIdentities) > 0:
		return "7"
	case state.Len(tables.COSESignatures) > 0:
		return "6 or 7"
	}
	return "5 or earlier"
}

// hasSecondIdentity reports whether the service has an ML-DSA identity beside its ECDSA one.
func hasSecondIdentity(state *kv.Tx) bool { return state.Len(tables.CCFSigningIdentities) > 1 }

// identity checks that the files belong to the expected service.
func (p *Plan) identity(h *history, expected trusted.List) {
	service := h.service
	cert, err := identity.ParseCertPEM([]byte(service.Cert))
	if err != nil || (expected != nil && !h.signedBy(expected)) {
		p.add(Blocks, "identity", "the ledger does not end with the identity in the service's certificate: add the newest ledger files, or name the right certificate with --service-cert")
		return
	}
	if p.options.ServiceCert == "" {
		p.add(Operator, "identity", "it is not known whose files these are: pass your own copy of the service's certificate with --service-cert")
	} else {
		p.Trusted = new(trusted.Fingerprint(cert))
	}
	// Members must name the certificate as the ledger has it, which can be a renewed one.
	p.texts[previousFile] = []byte(service.Cert)
	p.add(Members, "identity", "compare %s with your own copy of the service's certificate. It is from the ledger, and its fingerprint, the SHA-256 of its public key, is %s", previousFile, trusted.Fingerprint(cert))
	p.add(Changes, "identity", "the service gets a new key, so clients need its new certificate")
	p.add(Works, "receipts", "those that CCF has issued stay valid with the certificate of their time")
}

// recoverable reports what a recovery needs and changes, apart from shares and nodes.
func (p *Plan) recoverable(service tables.ServiceInfo, state *kv.Tx) {
	if service.CurrentServiceCreateTxID == nil {
		p.add(Blocks, "ledger", "it does not record where the service begins (current_service_create_txid): recover the service once with CCF 4 or 5")
	}
	p.add(Works, "governance", "members (%d) and users (%d) keep their keys", state.Len(tables.Members), state.Len(tables.UserCerts))
	if n := expiredUsers(state, time.Now()); n > 0 {
		p.add(Members, "certificates", "those of some users (%d) have expired, so the service refuses them. Afterwards, add these users with new certificates: set_user", n)
	}
	if tree.LastIsCOSEOnly(state) {
		p.add(Changes, "receipts", "COSE-only mode ends, until members choose it with set_ledger_signatures. All transactions get JSON receipts beside their COSE receipts")
	}
	if hasSecondIdentity(state) {
		p.add(Changes, "identity", "the ML-DSA identity ends. Synod signs with ECDSA alone, and answers identity_type=PQ with 404, also for earlier transactions: fetch such receipts before the move")
	}
	if state.Len(tables.COSESignatures) == 0 {
		p.add(Changes, "receipts", "new transactions also have COSE receipts; earlier ones have JSON receipts only")
	}
	if state.Len(tables.CCFSealedKeys) > 0 {
		p.add(Changes, "shares", "secrets that CCF's nodes have sealed are not used. Members can allow sealed resume afterwards (docs/operate/disaster-recovery.md)")
	}
	if state.Len("public:ccf.gov.jwt.public_signing_keys") > 0 && state.Len(tables.JWTSigningCerts)+state.Len(tables.JWTSigningKeys) == 0 {
		p.add(Members, "tokens", "the signing keys are in the table of CCF 4. Afterwards, propose set_jwt_public_signing_keys for each issuer without auto_refresh")
	}
	p.tokenIssuers(state)
	p.add(Members, "certificates", "afterwards, renew those of the service and the nodes before they expire: CCF's sample configurations give them one day (docs/operate/nodes.md)")
}

// tokenIssuers reports the issuers for whose servers CCF 8 has trusted the host's roots.
func (p *Plan) tokenIssuers(state *kv.Tx) {
	err := tables.EachJSON(state, tables.JWTIssuers, func(issuer string, row tables.JWTIssuer) bool {
		switch {
		case !row.AutoRefresh, state.Has(tables.CACertBundles, []byte(row.CACertBundleName)):
		case row.CACertBundleName == "":
			p.add(Changes, "tokens", "the issuer %.200q names no CA bundle, so its server needs a certificate under Mozilla's roots in the node's binary. "+
				"The host's roots do not count. For a private CA, members need a constitution with set_ca_cert_bundle", issuer)
		default:
			p.add(Members, "tokens", "the keys of the issuer %.200q are not refreshed, because its CA bundle %.80q does not exist. "+
				"Afterwards, propose set_ca_cert_bundle, or set_jwt_issuer without that name", issuer, row.CACertBundleName)
		}
		return true
	})
	if err != nil {
		p.add(Members, "tokens", "no keys are refreshed until members replace a row: %s", err)
	}
}

// expiredUsers counts the users whose certificates are no longer valid.
func expiredUsers(state *kv.Tx, now time.Time) (n int) {
	state.ForEach(tables.UserCerts, func(_, pem []byte) bool {
		if cert, err := identity.ParseCertPEM(pem); err == nil && now.After(cert.NotAfter) {
			n++
		}
		return true
	})
	return n
}

// memberData has the fields that Managed CCF sets.
type memberData struct {
	Identifier string `json:"identifier"`
	Owner      string `json:"owner"`
}

// shares checks that enough members have recovery shares. The operator of Managed CCF does not
// count, because nobody else has its key.
func (p *Plan) shares(state *kv.Tx) error {
	issued, opened, sharesErr := tables.GetJSON[tables.RecoveryShares](state, tables.Shares, tables.UnitKey())
	config, _, configErr := tables.GetJSON[tables.ServiceConfig](state, tables.ServiceConfiguration, tables.UnitKey())
	if err := cmp.Or(sharesErr, configErr); err != nil {
		return err
	}
	var participants, owners []string
	why := ""
	for _, id := range slices.Sorted(maps.Keys(issued.EncryptedShares)) {
		member, _, err := tables.GetJSON[tables.MemberInfo](state, tables.Members, []byte(id))
		if err != nil {
			return err
		}
		var data memberData
		_ = json.Unmarshal(member.MemberData, &data) // members can have any data
		name := strings.TrimSpace(fmt.Sprintf("%.12s %s", string(id), data.Identifier))
		switch {
		case member.Status != tables.MemberActive:
		case tables.IsOperator(member.MemberData) && data.Owner == "Microsoft Azure":
			why = " The share of Azure's operator does not count."
			p.add(Members, "governance", "afterwards, remove Azure's operator, which keeps its rights and gets a new share: remove_member %s", string(id))
		case member.RecoveryRole == tables.RecoveryOwner:
			owners = append(owners, name)
		default:
			participants = append(participants, name)
		}
	}
	enough := len(participants) > 0 && uint64(len(participants)) >= config.RecoveryThreshold
	switch {
	case !opened:
		p.add(Blocks, "shares", "the service was never opened, so there is nothing to recover: use --new-service")
	case enough:
		p.add(Members, "shares", "%d of these must submit a share, with their signing and encryption keys: %s", config.RecoveryThreshold, strings.Join(participants, ", "))
	case len(owners) == 0:
		p.add(Blocks, "shares", "the threshold is %d, but members have %d shares, so the private data cannot be decrypted.%s "+
			"If the service still runs, add members with encryption keys, activate them, and copy its files again. Otherwise use --new-service",
			config.RecoveryThreshold, len(participants), why)
	}
	if len(owners) > 0 {
		p.add(Members, "shares", "the share of one of these recovery owners is enough alone: %s", strings.Join(owners, ", "))
	}
	return nil
}

// nodes reports what happens to the nodes, and returns whether they ran on confidential hardware.
func (p *Plan) nodes(state *kv.Tx) (hardware bool, err error) {
	trusted := 0
	err = tables.EachJSON(state, tables.Nodes, func(_ string, node tables.NodeInfo) bool {
		if node.Status == tables.NodeTrusted {
			trusted++
			hardware = hardware || node.QuoteInfo.Format != "Insecure_Virtual"
		}
		return true
	})
	p.add(Changes, "nodes", "CCF's nodes (%d) are retired. One node recovers, and new ones join it (docs/operate/nodes.md)", trusted)
	p.add(Members, "nodes", "afterwards, remove CCF's code from the join policy. The recovering node adds its own")
	return hardware, err
}

// keepCertificates takes the certificates for a new service from the ledger.
func (p *Plan) keepCertificates(state *kv.Tx) {
	for directory, table := range map[string]string{"members/": tables.MemberCerts, "users/": tables.UserCerts} {
		state.ForEach(table, func(id, pem []byte) bool {
			p.texts[directory+url.QueryEscape(string(id))+"_cert.pem"] = []byte(strings.TrimRight(string(pem), "\x00"))
			return true
		})
	}
	p.add(Changes, "data", "the new service is empty. synod ledger export prints the public data of the old one")
	p.add(Members, "governance", "add members, users and token issuers again. The certificates are in members/ and users/")
}
