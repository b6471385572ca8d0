//go:build e2e

package clients

import (
	"bytes"
	"cmp"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"
)

// proxyDriver runs the commands connect, write and read of a driver through synod proxy.
type proxyDriver struct {
	t      *testing.T
	binary string
	log    *output

	process *exec.Cmd
	url     string
	last    http.Header // of the last response
}

func (p *proxyDriver) try(command object) reply {
	run := p.call
	if command["op"] == "connect" {
		run = p.start
	}
	r, err := run(command)
	if err != nil {
		r.Error = &failure{Stage: "driver", Message: err.Error()}
	}
	return r
}

func (p *proxyDriver) stop() {
	if p.process != nil {
		_ = p.process.Process.Kill() // it may have ended
		_ = p.process.Wait()         // reports the kill
		p.process = nil
	}
}

func (p *proxyDriver) start(command object) (reply, error) {
	p.stop()
	text := func(name string) string { return fmt.Sprint(command[name]) }
	tokenFile := text("state") + ".token"
	if err := os.WriteFile(tokenFile, []byte(text("token")), 0o600); err != nil {
		return reply{}, err
	}
	urls, _ := command["urls"].([]string)
	cmd := exec.CommandContext(p.t.Context(), p.binary, "proxy", "-o", "json", "--listen", "127.0.0.1:0", "--url", urls[0],
		"--service-cert", text("service_certificate"), "--state", text("state"), "--token-file", tokenFile, "--timeout", text("timeout_ms")+"ms")
	cmd.Stderr = p.log
	out, err := cmd.StdoutPipe()
	if err != nil {
		return reply{}, err
	}
	if err := cmd.Start(); err != nil {
		return reply{}, err
	}
	var started struct{ URL, Trusted string }
	if err := json.NewDecoder(out).Decode(&started); err == nil && started.URL != "" {
		p.process, p.url = cmd, started.URL
		return reply{Trusted: started.Trusted}, nil
	}
	err = cmd.Wait()
	if cmd.ProcessState.ExitCode() == 3 && strings.Contains(p.log.String(), "identity is refused") {
		return reply{Error: &failure{Stage: "identity"}}, nil
	}
	return reply{}, fmt.Errorf("%w: %s", err, p.log)
}

var historyKind = regexp.MustCompile(`rollback|fork|bad_proof`)

func (p *proxyDriver) call(command object) (reply, error) {
	method, body := http.MethodPost, fmt.Appendf(nil, "%q", command["body"])
	if command["op"] == "read" {
		method, body = http.MethodGet, nil
	}
	req, err := http.NewRequestWithContext(p.t.Context(), method, fmt.Sprint(p.url, command["path"]), bytes.NewReader(body))
	if err != nil {
		return reply{}, err
	}
	if command["resume"] != nil {
		for _, name := range []string{"idempotency-key", "x-synod-retry"} {
			req.Header.Set(name, p.last.Get(name))
		}
	}
	resp, err := (&http.Transport{DisableKeepAlives: true}).RoundTrip(req) // neither repeats nor follows
	if err != nil {
		return reply{}, err
	}
	defer resp.Body.Close()
	h := resp.Header
	p.last = h
	if resp.StatusCode >= http.StatusBadRequest {
		text, err := io.ReadAll(resp.Body)
		return reply{Error: &failure{cmp.Or(h.Get("x-synod-stage"), "request"), string(historyKind.Find(text)), string(text)}}, err
	}
	proof, err := base64.StdEncoding.DecodeString(h.Get("x-synod-cose-receipt"))
	return reply{
		TransactionID: h.Get("x-ms-ccf-transaction-id"), Receipt: proof, Wrote: len(proof) > 0, Replayed: h.Get("x-synod-replayed") == "true",
	}, err
}
