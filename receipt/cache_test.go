package receipt

import (
	"errors"
	"strconv"
	"testing"

	"synod/internal/lab/testkit"
)

func TestCacheVouchesForNoOtherReceipt(t *testing.T) {
	cache := &Cache{}
	for name, c := range map[string]struct {
		change func(*Receipt, *Options)
		want   error
	}{
		"nothing":   {func(*Receipt, *Options) {}, nil},
		"leaf":      {func(r *Receipt, _ *Options) { r.LeafComponents.ClaimsDigest[0]++ }, ErrBadSignature},
		"signature": {func(r *Receipt, _ *Options) { r.Signature[20]++ }, ErrBadSignature},
		"node":      {func(r *Receipt, o *Options) { r.Cert = string(o.ServiceCert) }, ErrBadSignature},
		"service":   {func(_ *Receipt, o *Options) { o.ServiceCert = read(t, "service-3_cert.pem") }, ErrWrongService},
	} {
		r, o := testkit.Must(Parse(read(t, "receipt-2.26.before.json"))), Options{ServiceCert: read(t, "service-1_cert.pem"), Cache: cache}
		testkit.Must(r.Verify(o))
		c.change(r, &o)
		if _, err := r.Verify(o); !errors.Is(err, c.want) {
			t.Errorf("changed %s: got %v, want %v", name, err, c.want)
		}
	}
}

func TestCacheChecksOnceAndIsBounded(t *testing.T) {
	cache, checks := &Cache{}, 0
	for i := range 4 * cacheMax {
		_ = cache.once(func() error { checks++; return nil }, []byte(strconv.Itoa(i/2)))
	}
	if checks != 2*cacheMax || len(cache.results) > cacheMax {
		t.Errorf("got %d checks and %d results, want %d and at most %d", checks, len(cache.results), 2*cacheMax, cacheMax)
	}
}
