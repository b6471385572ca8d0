package node_test

import (
	"encoding/json"
	"testing"

	"synod/examples/logging/logapp"
	"synod/internal/lab/testkit/tier"
)

// No member votes in a resume, so the host must not choose what clients read as the service's data.
func TestResumeKeepsServiceData(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	withData := func(s *service, data string) object {
		s.write("data.json", data)
		cfg := s.directories()
		cfg["service_data_json_file"] = s.path("data.json")
		return cfg
	}
	const want = `{"by":"members"}`
	s := newService(t)
	s.app = logapp.New()
	s.launch(s.startCommand(), withData(s, want))
	s.open()
	s.allowSealing(true)
	s = killed(s, s)[0]
	s.launch(s.resumeCommand(), withData(s, `{"by":"the host"}`))
	<-s.Opened()
	var network struct {
		Data json.RawMessage `json:"service_data"`
	}
	if _, err := s.dial(nil).Get(t.Context(), "/node/network", &network); err != nil || string(network.Data) != want {
		t.Errorf("service data after a resume: got %s, %v, want %s", network.Data, err, want)
	}
}
