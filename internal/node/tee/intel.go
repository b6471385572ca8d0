package tee

import (
	"bytes"
	"context"
	"encoding/hex"
	"encoding/pem"
	"errors"
	"fmt"
	"net/http"
	"net/url"

	"synod/internal/crypto/attest/tdx"
	"synod/internal/node/config"
)

// askIntel gets encoded collateral from one server, and repeats requests that fail (Intel's
// Provisioning Certification Service, version 4).
func (g *Guest) askIntel(ctx context.Context, s config.CollateralServer, subject tdx.Subject) ([]byte, error) {
	host, err := g.machine.hostPort("tdx_collateral_servers", s.URL, "443")
	if err != nil {
		return nil, err
	}
	at := func(path string, query url.Values) *url.URL {
		return &url.URL{Scheme: "https", Host: host, Path: path, RawQuery: query.Encode()}
	}
	family, update := url.Values{"fmspc": {subject.Family}}, url.Values{}
	if s.Update == config.CollateralEarly { // older caches do not know the parameter
		family.Set("update", s.Update)
		update.Set("update", s.Update)
	}
	rootList := at("/sgx/certification/v4/rootcacrl", nil)
	if s.RootCRLURL != "" {
		if rootList, err = url.Parse(s.RootCRLURL); err != nil {
			return nil, err
		}
	}
	var c tdx.Collateral
	list := func(to *[]byte) func([]byte, http.Header) error {
		return func(body []byte, _ http.Header) error { *to = listDER(body); return nil }
	}
	err = g.getAll(ctx, "", s.RetriesMax, []download{
		{at("/tdx/certification/v4/tcb", family), func(body []byte, h http.Header) (err error) {
			c.TCBInfo = body
			c.Signer, err = firstCertificate(h.Get("TCB-Info-Issuer-Chain"))
			return err
		}},
		{at("/tdx/certification/v4/qe/identity", update), func(body []byte, _ http.Header) error { c.QEIdentity = body; return nil }},
		{at("/sgx/certification/v4/pckcrl", url.Values{"ca": {subject.Authority}, "encoding": {"der"}}), list(&c.PCKCRL)},
		{rootList, list(&c.RootCRL)},
	})
	return c.Encode(), err
}

// firstCertificate returns it from a header with URL-encoded PEM.
func firstCertificate(header string) ([]byte, error) {
	text, err := url.PathUnescape(header)
	if err != nil {
		return nil, fmt.Errorf("the header TCB-Info-Issuer-Chain: %w", err)
	}
	block, _ := pem.Decode([]byte(text))
	if block == nil {
		return nil, errors.New("the response has no certificate in the header TCB-Info-Issuer-Chain")
	}
	return block.Bytes, nil
}

// listDER decodes a revocation list. Servers send DER, DER in hex, or PEM.
func listDER(body []byte) []byte {
	if der, err := hex.DecodeString(string(bytes.TrimSpace(body))); err == nil {
		return der
	}
	if block, _ := pem.Decode(body); block != nil {
		return block.Bytes
	}
	return body
}
