package nodewire_test

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"synod/client"
	"synod/internal/node/nodewire"
)

// The types of package client are promised to users, and it imports no code of the server. So they
// are declared there again.
func TestClientReadsOnlyFieldsThatNodesWrite(t *testing.T) {
	names := func(of reflect.Type) (all []string) {
		for _, f := range reflect.VisibleFields(of) {
			name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
			all = append(all, name)
		}
		return all
	}
	for public, wire := range map[reflect.Type]reflect.Type{
		reflect.TypeFor[client.Network]():  reflect.TypeFor[nodewire.Network](),
		reflect.TypeFor[client.Recovery](): reflect.TypeFor[nodewire.Recovery](),
		reflect.TypeFor[client.Sealing]():  reflect.TypeFor[nodewire.Sealing](),
	} {
		for _, name := range names(public) {
			if !slices.Contains(names(wire), name) {
				t.Errorf("%s: got field %q, want one of those in %s: %q", public, name, wire, names(wire))
			}
		}
	}
}
