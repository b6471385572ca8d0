package chart

import (
	"encoding/base64"
	"regexp"
	"strings"
	"testing"

	"synod/internal/lab/testkit"
)

func TestProxyReachesBothComponentsButNotTheAPIServer(t *testing.T) {
	rendered, err := read(t).Render("synod", "synod", map[string]any{"proxy": map[string]any{"https": "http://proxy.test:3128", "except": []any{".a.test", "10.0.0.0/8"}}})
	if err != nil {
		t.Fatal(err)
	}
	text := strings.Join(rendered, "")
	for _, want := range []string{"http://proxy.test:3128", "$(KUBERNETES_SERVICE_HOST),.svc,.cluster.local,.a.test,10.0.0.0/8"} {
		if got := strings.Count(text, want); got != 2 {
			t.Errorf("got %s %d times, want twice", want, got)
		}
	}
}

func TestProxysPasswordIsOnlyInASecret(t *testing.T) {
	render := func(password string, isSeat bool) string {
		seat := map[string]any{"create": isSeat, "as": "bob", "address": "bob.test:8000", "urls": []any{"https://alice.test"}, "virtual": true}
		proxy := map[string]any{"https": "http://user:" + password + "@proxy.test"}
		return strings.Join(testkit.Must(read(t).Render("synod", "synod", map[string]any{"proxy": proxy, "seat": seat})), "")
	}
	checksums := regexp.MustCompile(`checksum/proxy: .*`)
	for isSeat, pods := range map[bool]int{false: 2, true: 1} {
		text := render("sesame", isSeat)
		for part, want := range map[string]int{
			"sesame": 0, "checksum/proxy": pods, "secretKeyRef: {name: synod-proxy-urls, key: HTTPS_PROXY}": pods,
			`HTTPS_PROXY: "` + base64.StdEncoding.EncodeToString([]byte("http://user:sesame@proxy.test")): 1,
			"resources: [secrets]\n  verbs: [get, create, update]":                                        2 * (pods - 1),
		} {
			if got := strings.Count(text, part); got != want {
				t.Errorf("seat: %t: got %q %d times, want %d", isSeat, part, got, want)
			}
		}
		if checksums.FindString(text) == checksums.FindString(render("another", isSeat)) {
			t.Errorf("seat: %t: a new password restarts no pod", isSeat)
		}
	}
}
