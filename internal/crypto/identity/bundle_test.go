package identity

import "testing"

func TestOnlyCertsDropsKeysAndComments(t *testing.T) {
	first, second, key := CertPEM([]byte("first")), CertPEM([]byte("second")), encode(pemPKCS8, []byte("secret"))
	if got := OnlyCerts([]byte("# roots\n" + first + key + second)); got != first+second {
		t.Errorf("got %q, want both certificates alone", got)
	}
	if got := OnlyCerts([]byte(key)); got != "" {
		t.Errorf("a key alone gives %q", got)
	}
}
