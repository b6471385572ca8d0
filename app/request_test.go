package app

import "testing"

func TestQueryIsSplitBeforeDecoding(t *testing.T) {
	r := Request{Query: "a=b%26admin%3D1&x%3Dy=1+2&p=100%&q=%2526"}
	for name, want := range map[string]string{"a": "b&admin=1", "admin": "", "x=y": "1 2", "x": "", "p": "100%", "q": "%26"} {
		if got, ok := r.QueryValue(name); got != want || ok != (want != "") {
			t.Errorf("%s: %q, %v; want %q", name, got, ok, want)
		}
	}
}
