package parties_test

import (
	"bytes"
	"encoding/json"
	"strings"
	"testing"

	"synod/internal/lab/testkit"
	"synod/internal/seat/parties"
)

// FuzzParse wants one spelling for a party, because the charter has a digest of it, and an address that is only a host and a port.
func FuzzParse(f *testing.F) {
	p := newParty(f, "a")
	f.Add(testkit.Must(p.Encode()))
	p.Member, p.Host.Address = nil, "[2001:db8::1]:443"
	f.Add(testkit.Must(p.Encode()))
	f.Fuzz(func(t *testing.T, file []byte) {
		p, err := parties.Parse(file)
		if err != nil {
			return
		}
		before := testkit.Must(json.Marshal(p))
		again, err := parties.Parse(testkit.Must(p.Encode()))
		testkit.NoError(t, err)
		if !bytes.Equal(testkit.Must(json.Marshal(again)), before) {
			t.Errorf("it changes when it is saved: %s", before)
		}
		if p.Host != nil && strings.ContainsAny(p.Host.Address, "/\\@?# \t\r\n") {
			t.Errorf("the address is %q", p.Host.Address)
		}
	})
}
