package seats

import (
	"slices"
	"testing"
)

func TestSeatsBehindNATHaveALocalURL(t *testing.T) {
	var all []Seat
	for _, address := range []string{"192.0.2.1:8000", "node.example:8000", "[2001:db8::1]:8443", "127.0.0.2:9000", "localhost:9001", "a/b:1", ""} {
		all = append(all, Seat{Address: address})
	}
	published, local := URLs(all)
	want := []string{"https://127.0.0.1:8000", "https://127.0.0.1:8443"}
	if len(published) != 5 || !slices.Equal(local, want) {
		t.Errorf("got %v and %v, want five published addresses and %v", published, local, want)
	}
}
