package chart

import (
	"strings"
	"testing"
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
