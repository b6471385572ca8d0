package receipt

import (
	"crypto/ecdsa"
	"crypto/x509"
	"fmt"
	"strconv"
	"strings"

	"synod"
	"synod/internal/base/textfile"
)

// trusted returns the service's certificate.
func (o Options) trusted() (*x509.Certificate, error) {
	cert, err := textfile.Certificate(o.ServiceCert)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrTrust, err)
	}
	if _, ok := cert.PublicKey.(*ecdsa.PublicKey); !ok {
		return nil, fmt.Errorf("%w: its key is a %T", ErrTrust, cert.PublicKey)
	}
	return cert, nil
}

// node returns the certificate of the signing node.
func (r *Receipt) node(o Options) (*x509.Certificate, error) {
	text := []byte(r.Cert)
	if r.Cert == "" {
		text = o.NodeCert
	}
	if len(text) == 0 {
		return nil, ErrNoCertificate
	}
	cert, err := textfile.Certificate(text)
	if err != nil {
		return nil, malformed("certificate 0: %w", err)
	}
	return cert, nil
}

// checkChain checks that the receipt's endorsements lead from the node to the trusted
// service. Each certificate must be signed by the next one, which must be a CA certificate.
// Names and dates are ignored, but not epochs. id is the receipt's transaction.
func (r *Receipt) checkChain(node, trusted *x509.Certificate, id synod.TxID, cache *Cache) error {
	chain := []*x509.Certificate{node}
	for i, text := range r.ServiceEndorsements {
		cert, err := textfile.Certificate([]byte(text))
		if err != nil {
			return malformed("certificate %d: %w", i+1, err)
		}
		chain = append(chain, cert)
	}
	chain = append(chain, trusted)
	for i, cert := range chain[:len(chain)-1] {
		if err := cache.once(func() error { return cert.CheckSignatureFrom(chain[i+1]) }, cert.Raw, chain[i+1].Raw); err != nil {
			return fmt.Errorf("%w: certificate %d: %w", ErrWrongService, i, err)
		}
		// The node's certificate too: whoever has an old key can put its endorsement there.
		if err := r.checkEpoch(cert, id); err != nil {
			return err
		}
	}
	return nil
}

// checkEpoch checks that a transaction is from the time of an endorsed key. The endorsement names
// this time in a URI, synod:epoch:<first seqno>-<last seqno>. Those of CCF, 0.1.0 and 0.2.0 name none.
func (r *Receipt) checkEpoch(cert *x509.Certificate, id synod.TxID) error {
	if r.IsSignature() {
		return nil // proves no transaction
	}
	for _, uri := range cert.URIs {
		epoch, ok := strings.CutPrefix(uri.String(), "synod:epoch:")
		if !ok {
			continue
		}
		from, to, _ := strings.Cut(epoch, "-")
		first, errFirst := strconv.ParseUint(from, 10, 64)
		last, errLast := strconv.ParseUint(to, 10, 64)
		switch {
		case errFirst != nil || errLast != nil:
			return malformed("the epoch of an endorsement is %.60q, not <first>-<last>", epoch)
		case id.IsZero():
			return fmt.Errorf("%w: an earlier key of the service signed it, and it names no transaction", ErrWrongService)
		case id.SeqNo < synod.SeqNo(first) || id.SeqNo > synod.SeqNo(last):
			return fmt.Errorf("%w: it is for transaction %s, but its key was the service's only from %d to %d", ErrWrongService, id, first, last)
		}
	}
	return nil
}
