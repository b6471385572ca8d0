package keeper

import (
	"crypto"
	"crypto/rsa"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"path/filepath"
	"time"

	"synod/internal/base/hint"
	"synod/internal/base/textfile"
	"synod/internal/crypto/attest/snp"
	"synod/internal/crypto/identity"
	"synod/internal/member/monitor"
	"synod/internal/member/state"
	"synod/internal/store/wholefile"
	"synod/internal/trust/evidence"
)

// The files of a keeper's directory, besides those of its monitor.
const (
	settingsFile   = "keeper.json" // a stored; written last, so that it marks a complete directory
	keyFile        = "keeper_privk.pem"
	encryptionFile = "member_enc_privk.pem"
	helperKeyFile  = "member_enc_pubk.pem" // instead of encryptionFile, if a key helper decrypts
	trustFile      = "trust.json"          // without code: the monitor must see a vote for other code before it can agree
	nextTrustFile  = "trust.next.json"     // only while the member decides about a restore
	policyFile     = "policy.json"         // the code that the member has named
	mandateFile    = "mandate.json"        // a mandate; missing while all of the set-up holds
	offersFile     = "offers.json"         // an offers; only after an outage of a service with seats
	// WebhookFile has the URL and the secret of the member's webhook, if it has one.
	WebhookFile = "hook.json"
)

const settingsVersion = 1

// Defaults and limits of Settings.
const (
	DefaultWait        = time.Minute
	DefaultMaxProofAge = 24 * time.Hour
	DefaultInterval    = 5 * time.Second
	DefaultTimeout     = 10 * time.Second
	intervalMin        = 100 * time.Millisecond
	// VirtualMaxProofAge is the default on virtual nodes. The limit bounds what a host can drop unseen, and the
	// host of virtual nodes can change anything anyway. So there it need only outlast a long outage.
	VirtualMaxProofAge = 30 * 24 * time.Hour
)

// Options says where a keeper runs.
type Options struct {
	Dir string
	// MemberState is the directory of the member's own commands, if these run as the same user, or "".
	MemberState state.Dir
	Roots       snp.Roots        // of simulated hardware, in tests
	Now         func() time.Time // may be nil
	// KeyHelper finds the private half of an encryption key that is in an HSM or a KMS. It may be nil.
	KeyHelper func(*rsa.PublicKey) (crypto.Decrypter, error)
}

// Settings are the member's choices.
type Settings struct {
	URLs []string `json:"urls"` // of the nodes, also after a recovery
	// Hosts has the certificates, in PEM, of the members who may vouch for a recovery on virtual nodes.
	Hosts   []string `json:"hosts,omitempty"`
	Metrics string   `json:"metrics,omitempty"` // host:port

	Wait        time.Duration `json:"-"` // without a quorum, before the keeper acts
	MaxProofAge time.Duration `json:"-"`
	Interval    time.Duration `json:"-"` // between two rounds
	Timeout     time.Duration `json:"-"` // for each step with a node
}

// Check refuses settings with which no keeper could act.
func (s *Settings) Check() error {
	switch {
	case len(s.URLs) == 0:
		return errors.New("--url is empty: pass the address of a node")
	case s.Interval < intervalMin:
		return fmt.Errorf("--interval is %s, want at least %s", s.Interval, intervalMin)
	case s.Timeout <= 0:
		return fmt.Errorf("--timeout is %s, want more than 0", s.Timeout)
	case s.Wait < 0:
		return fmt.Errorf("--wait is %s, want 0s or more", s.Wait)
	case s.MaxProofAge <= s.Wait || s.MaxProofAge-s.Wait <= s.Interval: // their sum can overflow
		return fmt.Errorf("--max-proof-age is %s, want more than --wait and --interval together (%s and %s): the keeper could never act", s.MaxProofAge, s.Wait, s.Interval)
	}
	for _, address := range s.URLs {
		parsed, err := url.Parse(address)
		if err != nil || parsed.Scheme != "https" || parsed.Host == "" {
			return fmt.Errorf("--url is %q, want an address such as https://node.example.com:8000", address)
		}
	}
	return nil
}

func (s *Settings) times() map[string]*time.Duration {
	return map[string]*time.Duration{"wait": &s.Wait, "max_proof_age": &s.MaxProofAge, "interval": &s.Interval, "timeout": &s.Timeout}
}

// stored is the content of settingsFile.
type stored struct {
	Version int `json:"version"`
	Settings
	Times      map[string]string `json:"times"`  // those of Settings, as people write them
	Member     string            `json:"member"` // its certificate, PEM
	Delegation []byte            `json:"delegation"`
	// Hardware says that the service ran on hardware at the set-up, and JoinPolicy is the digest that it had then.
	Hardware   bool   `json:"hardware"`
	JoinPolicy string `json:"join_policy"`

	member *x509.Certificate
}

func (o Options) path(name string) string { return filepath.Join(o.Dir, name) }

func (o Options) now() time.Time {
	if o.Now == nil {
		return time.Now()
	}
	return o.Now()
}

// ownState has the keeper's anchors and records.
func (o Options) ownState() state.Dir { return state.In(o.Dir) }

// AnchorFile returns the file with the anchor of a round, for a member who takes the keeper's part.
func AnchorFile(dir string, out Outcome) string {
	return state.In(dir).ServiceFile(out.Poll.Baseline.Anchor.ServiceKey)
}

func (o Options) monitorConfig(s *stored) monitor.Config {
	return monitor.Config{
		URLs: s.URLs, PolicyFile: o.path(trustFile), Timeout: s.Timeout, StateDir: o.ownState(), Roots: o.Roots,
		Keeper: &monitor.Keeper{Member: s.member, Hardware: s.Hardware, Now: o.now},
	}
}

func (o Options) load() (*stored, error) {
	text, err := textfile.Read(o.path(settingsFile))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, hint.Add(fmt.Errorf("%s has no keeper: %w", o.Dir, err), "pass the --dir of synod keeper setup")
	}
	if err != nil {
		return nil, err
	}
	s, err := parseStored(text)
	if err != nil {
		return nil, hint.Add(fmt.Errorf("%s: %w", o.path(settingsFile), err), "restore the file, or run synod keeper setup with a new --dir")
	}
	return s, nil
}

func parseStored(text []byte) (*stored, error) {
	s := &stored{}
	err := textfile.UnmarshalUnique(text, s)
	if err != nil {
		return nil, err
	}
	if s.Version != settingsVersion {
		return nil, fmt.Errorf("the version is %d, and this release reads version %d", s.Version, settingsVersion)
	}
	for name, value := range s.times() {
		*value, err = time.ParseDuration(s.Times[name])
		if err != nil {
			return nil, fmt.Errorf("times.%s: %w", name, err)
		}
	}
	s.member, err = identity.ParseCertPEM([]byte(s.Member))
	if err != nil {
		return nil, fmt.Errorf("member: %w", err)
	}
	return s, s.Check()
}

func (o Options) save(s *stored) error {
	s.Version = settingsVersion
	s.Member = identity.CertPEM(s.member.Raw)
	s.Times = map[string]string{}
	for name, value := range s.times() {
		s.Times[name] = value.String()
	}
	text, err := json.MarshalIndent(s, "", "  ")
	if err != nil {
		return err
	}
	return o.write(settingsFile, text)
}

func (o Options) write(name string, content []byte) error {
	return wholefile.Write(o.path(name), content, 0o600)
}

func (o Options) readPolicy(name string) (*evidence.Policy, error) {
	text, err := textfile.Read(o.path(name))
	if err != nil {
		return nil, err
	}
	policy, err := evidence.ParsePolicy(text)
	if err == nil && name == trustFile && policy.Consortium == nil {
		err = errors.New("it is no trust file: run synod keeper setup again")
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", o.path(name), err)
	}
	return policy, nil
}

func (o Options) writePolicy(name string, policy *evidence.Policy) error {
	text, err := policy.Encode()
	if err != nil {
		return err
	}
	return o.write(name, text)
}
