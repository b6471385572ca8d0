package wire

import (
	"encoding/base64"
	"fmt"
	"testing"
)

// The vector is from Microsoft's guide to the verification of receipts.
func TestClaimsDigestIsAzures(t *testing.T) {
	key, err := base64.StdEncoding.DecodeString("Jde/VvaIfyrjQ/B19P+UJCBwmcrgN7sERStoyHnYO0M=")
	got := fmt.Sprintf("%x", NewClaim("subledger:0", "Hello world", key).Digest())
	if err != nil || got != "d08d8764437d09b2d4d07d52293cddaf40f44a3ea2176a0528819a80002df9f6" {
		t.Errorf("%s, %v", got, err)
	}
}
