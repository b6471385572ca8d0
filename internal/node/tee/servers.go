package tee

import (
	"context"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"synod/internal/base/ctxtime"
	"synod/internal/base/textfile"
	"synod/internal/crypto/attest/snp"
	"synod/internal/node/config"
)

const (
	// serverTimeout bounds one request to an endorsements server.
	serverTimeout = 3 * time.Second
	// retryDefault is the pause before a request is repeated.
	retryDefault = 3 * time.Second
	// retryLimited is the pause after status 429 without Retry-After. AMD's server responds to one
	// request in 10 seconds.
	retryLimited = 10 * time.Second
	// retryAfterMax bounds the pause that a server can ask for.
	retryAfterMax = time.Minute
	// collateralMax bounds a response, in bytes; they have less than 10 KB.
	collateralMax = 64 << 10
)

// part is one request to a server, with its response's form.
type part struct {
	path   string
	query  url.Values
	decode func(body []byte) ([]byte, error) // to PEM
}

func asPEM(body []byte) ([]byte, error) { return body, nil }

func derToPEM(body []byte) ([]byte, error) {
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: body}), nil
}

func jsonToPEM(body []byte) ([]byte, error) {
	var c collateral
	if err := json.Unmarshal(body, &c); err != nil {
		return nil, err
	}
	return c.pem(), nil
}

// parts returns the requests for a report's endorsements (CCF:
// include/ccf/pal/attestation_sev_snp_endorsements.h).
func parts(kind string, r *snp.Report) ([]part, error) {
	chip := fmt.Sprintf("%x", r.Bytes(snp.ChipID))
	tcb := r.Reported.String()
	switch kind {
	case config.EndorsementsAzure:
		return []part{{"/SevSnpVM/certificates/" + chip + "/" + tcb, url.Values{"api-version": {"2020-10-15-preview"}}, asPEM}}, nil
	case config.EndorsementsTHIM:
		return []part{{"/metadata/THIM/amd/certification", url.Values{"tcbVersion": {tcb}, "platformId": {chip}}, jsonToPEM}}, nil
	}
	product, err := r.Product()
	if err != nil {
		return nil, err
	}
	row, err := r.TCBRow(r.Reported)
	if err != nil {
		return nil, err
	}
	levels := url.Values{}
	for name, level := range map[string]*uint32{"blSPL": row.BootLoader, "teeSPL": row.TEE, "snpSPL": row.SNP, "ucodeSPL": row.Microcode, "fmcSPL": row.FMC} {
		if level != nil {
			levels.Set(name, strconv.FormatUint(uint64(*level), 10))
		}
	}
	base := "/vcek/v1/" + string(product) + "/"
	return []part{{base + fmt.Sprintf("%x", r.VCEKChipID()), levels, derToPEM}, {base + "cert_chain", nil, asPEM}}, nil
}

// address returns a server's scheme, host and port.
func (m Machine) address(s config.EndorsementsServer) (scheme, host string, err error) {
	scheme, port := "https", "443"
	if s.Type == config.EndorsementsTHIM {
		scheme, port = "http", "80"
	}
	host, err = m.hostPort("snp_endorsements_servers", s.URL, port)
	return scheme, host, err
}

// hostPort returns an address of the configuration's key with a port. Both parts of HOST:PORT can
// be variables.
func (m Machine) hostPort(key, address, port string) (host string, err error) {
	host = m.expand(address)
	if name, given, ok := strings.Cut(address, ":"); ok && !strings.Contains(given, ":") {
		host, port = m.expand(name), m.expand(given)
	} else if ok { // an IPv6 address
		if host, port, err = net.SplitHostPort(address); err != nil {
			return "", err
		}
	}
	if number, err := strconv.ParseUint(port, 10, 16); err != nil || number == 0 || host == "" || strings.ContainsAny(host, "/$@?# ") {
		return "", fmt.Errorf("attestation.%s: url %q is not HOST or HOST:PORT, or names a variable that is not set", key, address)
	}
	return net.JoinHostPort(strings.Trim(host, "[]"), port), nil
}

// errAgain says that a request can be repeated after a pause.
type errAgain struct {
	error
	after time.Duration
}

// ask gets the endorsements from one server, and repeats requests that fail.
func (g *Guest) ask(ctx context.Context, s config.EndorsementsServer, r *snp.Report) ([]byte, error) {
	scheme, host, err := g.machine.address(s)
	if err != nil {
		return nil, err
	}
	todo, err := parts(s.Type, r)
	if err != nil {
		return nil, err
	}
	var chain []byte
	var downloads []download
	for _, p := range todo {
		downloads = append(downloads, download{&url.URL{Scheme: scheme, Host: host, Path: p.path, RawQuery: p.query.Encode()}, func(body []byte, _ http.Header) error {
			text, err := p.decode(body)
			chain = append(chain, text...)
			return err
		}})
	}
	if err := g.getAll(ctx, s.Type, s.RetriesMax, downloads); err != nil {
		return nil, err
	}
	return chain, nil
}

// download is one request, and what takes its response.
type download struct {
	from *url.URL
	take func(body []byte, header http.Header) error
}

// getAll makes requests in their order. retriesMax limits the failures of all together.
func (g *Guest) getAll(ctx context.Context, kind string, retriesMax int64, todo []download) error {
	client := g.machine.client()
	defer client.CloseIdleConnections()
	for failures := int64(0); len(todo) > 0; {
		body, header, err := get(ctx, client, todo[0].from, kind)
		if err == nil {
			if err = todo[0].take(body, header); err == nil {
				todo = todo[1:]
				continue
			}
		}
		pause := retryDefault
		if again, ok := errors.AsType[errAgain](err); ok {
			pause, err = again.after, fmt.Errorf("%w: if many nodes share an IP address, raise the server's max_retries_count", err)
		}
		if failures++; failures > retriesMax || ctx.Err() != nil {
			return err
		}
		g.log.LogAttrs(ctx, slog.LevelWarn, "cannot fetch the endorsements of the CPU; retrying",
			slog.String("server", todo[0].from.Host), slog.Duration("after", pause), slog.String("err", err.Error()))
		if err := ctxtime.Sleep(ctx, pause); err != nil {
			return err
		}
	}
	return nil
}

func get(ctx context.Context, client *http.Client, from *url.URL, kind string) ([]byte, http.Header, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, from.String(), nil)
	if err != nil {
		return nil, nil, err
	}
	if kind == config.EndorsementsTHIM {
		req.Header.Set("metadata", "true")
	}
	resp, err := client.Do(req)
	if err != nil {
		return nil, nil, err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		err := fmt.Errorf("status %s", resp.Status)
		if resp.StatusCode != http.StatusTooManyRequests {
			return nil, nil, err
		}
		pause := retryLimited
		if seconds, no := strconv.ParseUint(resp.Header.Get("retry-after"), 10, 16); no == nil {
			pause = min(time.Duration(seconds)*time.Second, retryAfterMax)
		}
		return nil, nil, errAgain{err, pause}
	}
	body, err := textfile.ReadAll(resp.Body, collateralMax)
	return body, resp.Header, err
}
