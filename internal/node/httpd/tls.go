package httpd

import (
	"crypto/tls"
	"errors"
	"slices"
)

// serverTLS returns the TLS settings of an interface (CCF: src/tls/context.h,
// src/tls/server.h): TLS 1.2 or later, with CCF's cipher suites for 1.2 and CCF's curves.
// Go chooses the cipher suites of TLS 1.3 and the order of the curves. Client certificates
// are requested, but not required and not verified, because authentication policies decide.
// Sessions are not resumed, so the client has always just proven that it has the
// certificate's key. Go's servers do not support renegotiation.
func serverTLS(cfg *Interface) *tls.Config {
	certificate := cfg.GetCertificate
	protocol := "http/1.1"
	if cfg.AppProtocol == HTTP2Protocol {
		protocol = "h2"
	}
	plain := &tls.Config{
		MinVersion: tls.VersionTLS12,
		CipherSuites: []uint16{
			tls.TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384, tls.TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256,
			tls.TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384, tls.TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,
		},
		CurvePreferences: []tls.CurveID{
			tls.SecP384r1MLKEM1024, tls.SecP256r1MLKEM768, tls.X25519MLKEM768, // hybrid post-quantum; TLS 1.3 only
			tls.CurveP521, tls.CurveP384, tls.CurveP256,
		},
		ClientAuth:             tls.RequestClientCert,
		SessionTicketsDisabled: true,
		// Small first records help browsers on slow connections, but need more system
		// calls.
		DynamicRecordSizingDisabled: true,
		GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) {
			if c := certificate(); c != nil {
				return c, nil
			}
			return nil, errors.New("no TLS certificate")
		},
	}
	negotiating := plain.Clone()
	negotiating.NextProtos = []string{protocol}
	negotiating.GetConfigForClient = func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
		if slices.Contains(hello.SupportedProtos, protocol) {
			return nil, nil // use the configuration as it is
		}
		// For a client that offers only other protocols, Go would refuse the connection.
		// CCF continues without ALPN.
		return plain, nil
	}
	return negotiating
}
