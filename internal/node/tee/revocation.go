package tee

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	"net/url"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"synod/internal/base/textfile"
	"synod/internal/crypto/attest/snp"
	"synod/internal/net/transport"
	"synod/internal/node/config"
	"synod/internal/store/hostfile"
	"synod/internal/store/ledger"
	"synod/internal/store/wholefile"
)

const (
	// revocationInterval is how often a node fetches AMD's revocation list for a product.
	revocationInterval = 24 * time.Hour
	// revocationRetryInterval is the time between two attempts. A node also looks this often
	// whether members have allowed other CPUs.
	revocationRetryInterval = 10 * time.Minute
)

var allProducts = []snp.Product{snp.Milan, snp.Genoa, snp.Turin}

// Revocations has AMD's lists of revoked certificates, which the servers of type AMD in
// attestation.snp_endorsements_servers offer. Run fetches them; the other methods can be called
// from any goroutine.
type Revocations struct {
	machine Machine
	cfg     *config.Attestation
	log     *slog.Logger
	lists   atomic.Pointer[map[snp.Product]revocationList] // replaced as a whole
	wanted  atomic.Pointer[[]snp.Product]                  // the products of the last look
	more    sync.Map                                       // has the products of Want as its keys
}

type revocationList struct {
	pem     []byte // the list, then the certificate of the root that signed it
	parsed  *x509.RevocationList
	fetched time.Time
}

// NewRevocations returns the lists of earlier processes, if they are valid.
func NewRevocations(m Machine, cfg *config.Attestation, log *slog.Logger) *Revocations {
	r := &Revocations{machine: m, cfg: cfg, log: log}
	r.lists.Store(&map[snp.Product]revocationList{})
	r.wanted.Store(&[]snp.Product{})
	for _, p := range allProducts {
		text, err := hostfile.ReadBytes(r.file(p), textfile.SizeMax)
		if err != nil {
			continue
		}
		if parsed, err := snp.VerifyRevocationList(p, text, text, m.Roots); err == nil {
			r.put(p, revocationList{pem: text, parsed: parsed})
		}
	}
	return r
}

func (r *Revocations) file(p snp.Product) string {
	return filepath.Join(r.cfg.EndorsementsCache, "revoked_"+string(p)+".pem")
}

func (r *Revocations) put(p snp.Product, l revocationList) {
	next := maps.Clone(*r.lists.Load())
	next[p] = l
	r.lists.Store(&next)
}

// Verifier returns the settings with which a node verifies evidence of others.
func (r *Revocations) Verifier() snp.Verifier {
	v := snp.Verifier{Roots: r.machine.Roots, Revocation: snp.RevocationIfKnown}
	if r.cfg.RequireRevocationLists {
		v.Revocation = snp.RevocationRequired
	}
	for _, l := range *r.lists.Load() {
		v.RevocationLists = append(v.RevocationLists, l.pem)
	}
	return v
}

// Want has Run keep the list of one more product current, from its next look on.
func (r *Revocations) Want(p snp.Product) { r.more.LoadOrStore(p, true) }

// Missing returns the allowed products without a current list.
func (r *Revocations) Missing() (missing []snp.Product) {
	lists := *r.lists.Load()
	for _, p := range *r.wanted.Load() {
		if l, ok := lists[p]; !ok || !snp.Current(l.parsed, time.Now()) {
			missing = append(missing, p)
		}
	}
	return missing
}

// Run keeps the lists of products current until ctx ends. products returns those that may join;
// changed is called after each new list.
func (r *Revocations) Run(ctx context.Context, products func() []snp.Product, changed func()) error {
	tick := time.NewTicker(revocationRetryInterval)
	defer tick.Stop()
	warned := map[snp.Product]time.Time{}
	for {
		wanted := products()
		for _, p := range allProducts {
			_, isWanted := r.more.Load(p)
			if isWanted && !slices.Contains(wanted, p) {
				wanted = append(wanted, p)
			}
		}
		r.wanted.Store(&wanted)
		for _, p := range wanted {
			if l := (*r.lists.Load())[p]; time.Since(l.fetched) < revocationInterval {
				continue
			}
			err := r.fetch(ctx, p)
			if err == nil {
				changed()
				continue
			}
			if ctx.Err() == nil && slices.Contains(r.Missing(), p) && time.Since(warned[p]) >= revocationInterval {
				warned[p] = time.Now()
				r.log.LogAttrs(ctx, slog.LevelWarn, r.consequence(), slog.String("product", string(p)), slog.String("err", err.Error()))
			}
		}
		select {
		case <-ctx.Done():
			return nil
		case <-tick.C:
		}
	}
}

func (r *Revocations) consequence() string {
	if r.cfg.RequireRevocationLists {
		return "no current revocation list of AMD: nodes on these CPUs cannot join"
	}
	return "no current revocation list of AMD: nodes on these CPUs can join with a revoked certificate"
}

// fetch asks the servers for the list of a product, one after the other.
func (r *Revocations) fetch(ctx context.Context, p snp.Product) error {
	err := errors.New("attestation.snp_endorsements_servers has no server of type AMD")
	for _, s := range r.cfg.EndorsementsServers {
		if s.Type != config.EndorsementsAMD {
			continue
		}
		var l revocationList
		if l, err = r.ask(ctx, s, p); err != nil {
			err = fmt.Errorf("%s: %w", s.URL, err)
			continue
		}
		r.put(p, l)
		if err := ledger.Disk().MkdirAll(r.cfg.EndorsementsCache); err == nil {
			_ = wholefile.Write(r.file(p), l.pem, 0o644) // the next start fetches it again
		}
		return nil
	}
	return err
}

// ask gets a list from one server, and checks that it is valid and not older than the known one.
func (r *Revocations) ask(ctx context.Context, s config.EndorsementsServer, p snp.Product) (l revocationList, err error) {
	scheme, host, err := r.machine.address(s)
	if err != nil {
		return l, err
	}
	client := r.machine.client()
	defer client.CloseIdleConnections()
	var parts [2][]byte
	for i, name := range []string{"crl", "cert_chain"} {
		from := &url.URL{Scheme: scheme, Host: host, Path: "/vcek/v1/" + string(p) + "/" + name}
		if parts[i], _, err = get(ctx, client, from, s.Type); err != nil {
			return l, err
		}
	}
	if l.parsed, err = snp.VerifyRevocationList(p, parts[0], parts[1], r.machine.Roots); err != nil {
		return l, err
	}
	if !snp.Current(l.parsed, time.Now()) {
		return l, fmt.Errorf("the list is valid until %s", l.parsed.NextUpdate.UTC().Format(time.RFC3339))
	}
	if known := (*r.lists.Load())[p].parsed; known != nil && l.parsed.ThisUpdate.Before(known.ThisUpdate) {
		return l, fmt.Errorf("the list is of %s, older than the known one", l.parsed.ThisUpdate.UTC().Format(time.RFC3339))
	}
	l.pem = append(pem.EncodeToMemory(&pem.Block{Type: "X509 CRL", Bytes: l.parsed.Raw}), parts[1]...)
	l.fetched = time.Now()
	return l, nil
}

// client returns a client for endorsements servers. It contacts only the addresses that it is
// given.
func (m Machine) client() *http.Client {
	c := &http.Client{
		Transport: m.Web, Timeout: serverTimeout,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
	if c.Transport == nil {
		// As in CCF, the server's certificate is not verified: it learns no secret, and
		// what it sends is signed by AMD or Intel.
		web := transport.New(&tls.Config{MinVersion: tls.VersionTLS12, InsecureSkipVerify: true}) //nolint:gosec // see above
		// Only THIM has no TLS. It responds for the machine that asks, so it gets no proxy.
		plain := transport.Direct(web.TLSClientConfig)
		plain.DisableKeepAlives = true
		web.RegisterProtocol("http", plain)
		c.Transport = web
	}
	return c
}
