package forward

import (
	"context"
	"net/http"
	"testing"
)

func TestServeLetsAnInterruptedRequestRespond(t *testing.T) {
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	listener, err := Listen(ctx, "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	endless := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		interrupt()
		<-r.Context().Done()
		w.WriteHeader(http.StatusServiceUnavailable)
	})
	ended := make(chan error, 1)
	go func() {
		ended <- Serve(ctx, listener, &http.Server{Handler: endless, ReadHeaderTimeout: HeaderTimeout})
	}()
	req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+listener.Addr().String(), http.NoBody)
	if err != nil {
		t.Fatal(err)
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	if err := <-ended; err != nil || resp.StatusCode != http.StatusServiceUnavailable {
		t.Errorf("Serve returned %v, and the caller got %s", err, resp.Status)
	}
	if Serve(t.Context(), listener, &http.Server{ReadHeaderTimeout: HeaderTimeout}) == nil {
		t.Error("Serve hides that its listener has failed")
	}
}
