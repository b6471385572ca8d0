package server

import (
	"net"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"synod/internal/lab/testkit"
	"synod/internal/managed/model"
	"synod/internal/managed/server/credentials"
)

func TestPublicURLSetsWhatIsNotSet(t *testing.T) {
	for _, tc := range []struct{ url, listen, bind, host, want string }{
		{url: "https://Synod.example:8400/", want: "https://synod.example:8400 0.0.0.0:8400 0.0.0.0 synod.example"},
		{url: "https://synod.example:443", want: "https://synod.example 0.0.0.0:443 0.0.0.0 synod.example"},
		{url: "https://[2001:db8::1]:1", want: "https://[2001:db8::1]:1 0.0.0.0:1 0.0.0.0 2001:db8::1"},
		{url: "https://localhost:1", want: "https://localhost:1 127.0.0.1:1 127.0.0.1 localhost"},
		{url: "https://127.0.0.2:1", want: "https://127.0.0.2:1 127.0.0.2:1 127.0.0.2 127.0.0.2"},
		{url: "https://a.example", listen: "10.0.0.1:2", want: "https://a.example 10.0.0.1:2 10.0.0.1 a.example"},
		{url: "https://a.example", listen: "127.0.0.1:2", want: "https://a.example 127.0.0.1:2 127.0.0.1 127.0.0.1"},
		{url: "https://a.example", listen: "127.0.0.1:2", bind: "0.0.0.0", want: "https://a.example 127.0.0.1:2 0.0.0.0 a.example"},
		{url: "https://a.example", host: "b.example", want: "https://a.example 0.0.0.0:443 0.0.0.0 b.example"},
	} {
		c := Config{Listen: tc.listen}
		c.Endpoint.Bind, c.Endpoint.Host = tc.bind, tc.host
		testkit.NoError(t, c.Publish(tc.url))
		if got := strings.Join([]string{c.PublicURL, c.Listen, c.Endpoint.Bind, c.Endpoint.Host}, " "); got != tc.want {
			t.Errorf("%+v: got %s", tc, got)
		}
	}
	for _, bad := range []string{"a.example", "http://a.example", "https://a.example/portal", "https://a.example:0", "https://a.example:70000", "https://0.0.0.0", "https://u@a.example", "https://*.example"} {
		if new(Config).Publish(bad) == nil {
			t.Errorf("%s is accepted", bad)
		}
	}
}

func TestKeyPublicURLOpensNoInterface(t *testing.T) {
	s := testkit.Must(New(Options{Config: Config{PublicURL: "https://a.example"}}))
	if s.Config.Listen != "127.0.0.1:8400" || s.Config.Endpoint != (Config{}).Endpoint {
		t.Errorf("got %s and %+v, want the defaults", s.Config.Listen, s.Config.Endpoint)
	}
}

func TestEarlierHostsStayInCertificates(t *testing.T) {
	s := &Server{Options: Options{Data: t.TempDir()}}
	store := testkit.Must(model.OpenStore(t.Context(), s.path("server.db"), time.Now))
	defer store.Close()
	id := model.NetworkID{Subscription: "s", Group: "g", Name: "bank"}
	testkit.Must(store.PutDesired(t.Context(), model.Network{ID: id}, model.Precondition{}, nil))
	var used usedHosts
	for _, host := range []string{"a.example", "192.0.2.1", "b.example", "b.example"} {
		s.Config.PublicURL = "https://" + host
		testkit.NoError(t, store.PutStatus(t.Context(), id, model.Status{AppURI: "https://net-" + host + ":8500"}))
		used = testkit.Must(s.rememberHosts(t.Context(), &running{store: store, url: s.url(&net.TCPAddr{})}))
	}
	if got, want := s.hosts(used), append(credentials.LocalHosts(), "a.example", "192.0.2.1", "b.example"); !slices.Equal(got, want) {
		t.Errorf("the server has %v, want %v", got, want)
	}
	if want := []string{"net-a.example", "net-192.0.2.1", "net-b.example"}; !slices.Equal(used.Networks, want) {
		t.Errorf("nodes get %v, want %v", used.Networks, want)
	}
	testkit.NoError(t, os.WriteFile(s.path(hostsFile), []byte(`{"networks": ["a.example:1"]}`), 0o600))
	_, err := s.rememberHosts(t.Context(), &running{store: store})
	if err == nil || !strings.Contains(err.Error(), `"a.example:1" is no host`) {
		t.Errorf("got %v, want the bad entry", err)
	}
}
