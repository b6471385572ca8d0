package config

import "testing"

func TestSessionCapsCountAsConfiguredEvenWithTheirDefaults(t *testing.T) {
	for file, want := range map[string]bool{"promised_smallest.json": false, "promised_defaults.json": true} {
		c, err := Load("testdata/"+file, 0)
		if err != nil {
			t.Fatal(err)
		}
		for name, itf := range c.Network.RPCInterfaces {
			if got := itf.HasSessionCaps(); got != want {
				t.Errorf("%s, interface %s: got %t, want %t", file, name, got, want)
			}
		}
	}
}
