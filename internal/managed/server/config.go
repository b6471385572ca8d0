package server

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	"synod/internal/base/textfile"
	"synod/internal/managed/provision/qemu"
)

// Config is the configuration file of a managed service, JSON. docs/reference/server.md
// describes the keys.
type Config struct {
	Listen string   `json:"listen"` // host:port
	Hosts  []string `json:"hosts"`  // further names and addresses in the server's certificate
	// PublicURL is the address that clients use, if it is not the one listened on. See also Publish.
	PublicURL    string `json:"publicUrl"`
	NodeBinary   string `json:"nodeBinary"`
	LedgerBinary string `json:"ledgerBinary"`
	Portal       *bool  `json:"portal"`
	LogLevel     string `json:"logLevel"` // debug, info, warn or error

	// PublicAudits lets the portal show the public part of every network to people without a session.
	PublicAudits bool `json:"publicAudits"`
	// StaticToken lets the holder of the token in the data directory do everything.
	StaticToken *bool `json:"staticToken"`
	TLS         struct {
		Certificate string `json:"certificate"` // files, PEM; without them the server has an authority of its own
		Key         string `json:"key"`
		ClientCA    string `json:"clientCA"`
	} `json:"tls"`
	// Certificates shortens the validity of what the server issues, so that a test sees renewals.
	Certificates struct {
		NodeSeconds    int `json:"nodeSeconds"`
		ServiceSeconds int `json:"serviceSeconds"`
		ServerSeconds  int `json:"serverSeconds"`
		CASeconds      int `json:"caSeconds"`
	} `json:"certificates"`
	OIDC struct {
		Issuer      string `json:"issuer"`
		Audience    string `json:"audience"`
		GroupsClaim string `json:"groupsClaim"`
		CA          string `json:"ca"`          // file, PEM
		CLIClientID string `json:"cliClientId"` // of synod login, if it cannot use ClientID
		// CLIClientSecret is public, so it needs no file.
		CLIClientSecret string `json:"cliClientSecret"`
		// The following let browsers sign in at the issuer.
		ClientID         string   `json:"clientId"`
		ClientSecretFile string   `json:"clientSecretFile"`
		Name             string   `json:"name"` // of the issuer, on the button
		Scopes           []string `json:"scopes"`
	} `json:"oidc"`
	// Entra is the cloud of ledgers' Entra users, if it is not the global one. See provision.Entra.
	Entra struct {
		Authority string `json:"authority"`
		IssuerV1  string `json:"issuerV1"`
		CA        string `json:"ca"`     // file, PEM
		Tenant    string `json:"tenant"` // of principals that name none
	} `json:"entra"`

	Locations   []string `json:"locations"`
	NetworksMax int      `json:"networksMax"`
	WritesMax   int      `json:"writesMax"`

	// Endpoint has the host and ports of the networks' permanent addresses.
	Endpoint struct {
		Bind      string `json:"bind"`
		Host      string `json:"host"`
		PortsFrom int    `json:"portsFrom"`
		PortsTo   int    `json:"portsTo"` // the last
		// Domain makes each network reachable as NAME.DOMAIN, at the port of the server's URL.
		Domain string `json:"domain"`
	} `json:"endpoint"`
	// Operator selects how to sign for the operator member, if its key is not in a file.
	Operator struct {
		Command []string `json:"command"`
		HandOff string   `json:"handOff"`
	} `json:"operator"`
	// Nodes has the driver, the limits and the log level of each node.
	Nodes struct {
		// Driver is process (the default) or qemu. The images and Machine are for qemu.
		Driver      string      `json:"driver"`
		Image       string      `json:"image"` // the directory of the server's own release
		LedgerImage string      `json:"ledgerImage"`
		Machine     qemu.Config `json:"machine"`

		Cgroup      string  `json:"cgroup"`
		MemoryBytes int64   `json:"memoryBytes"`
		CPUs        float64 `json:"cpus"`
		LogLevel    string  `json:"logLevel"`
		// Attestation is the part "attestation" of the nodes' configuration. With it, nodes need a
		// machine with AMD SEV-SNP; without it, processes are virtual on all machines.
		Attestation json.RawMessage `json:"attestation"`
	} `json:"nodes"`
	// Logs has the receiver to which nodes' log lines are exported.
	Logs struct {
		OTLP struct {
			Endpoint string            `json:"endpoint"` // https://host:port/v1/logs
			Headers  map[string]string `json:"headers"`
		} `json:"otlp"`
	} `json:"logs"`
	// Notifications has the ways to tell people of alerts. More can be added in the portal.
	Notifications struct {
		Email struct {
			Server       string   `json:"server"` // host:port
			From         string   `json:"from"`
			User         string   `json:"user"`
			PasswordFile string   `json:"passwordFile"`
			Security     string   `json:"security"` // starttls, tls or none
			To           []string `json:"to"`
			// OAuth signs in with access tokens instead of a password.
			OAuth *struct {
				TokenURL         string `json:"tokenUrl"`
				ClientID         string `json:"clientId"`
				ClientSecretFile string `json:"clientSecretFile"`
				Scope            string `json:"scope"`
				RefreshTokenFile string `json:"refreshTokenFile"`
			} `json:"oauth"`
		} `json:"email"`
		Webhooks []struct {
			URL    string `json:"url"`
			Secret string `json:"secret"` // whsec_ and random bytes in base64
		} `json:"webhooks"`
		Allow []string `json:"allow"` // host:port on this machine, or link-local, that channels of the portal may use
		// AllowForMembers has each host:port that webhooks of members may use although it is internal, or lacks HTTPS.
		AllowForMembers []string `json:"allowForMembers"`
	} `json:"notifications"`
	// Backup lists the allowed backup stores.
	Backup struct {
		Stores map[string]string `json:"stores"` // by name: file: or s3: addresses
		Roots  []string          `json:"roots"`  // directories under which a file: address may be
		S3     bool              `json:"s3"`     // whether any s3: address may be named
	} `json:"backup"`
}

// ports returns the range of ports for networks' endpoints: from ≤ port < to. PortsTo in the
// configuration is the last port.
func (c *Config) ports() (from, to int) {
	from = cmp.Or(c.Endpoint.PortsFrom, 8500)
	return from, cmp.Or(c.Endpoint.PortsTo, from+999) + 1
}

// ReadConfig reads a configuration file. Unknown keys are errors. The name "" stands for an
// empty file.
func ReadConfig(name string) (Config, error) {
	var c Config
	if name == "" {
		return c, nil
	}
	text, err := textfile.Read(name)
	if err != nil {
		return c, fmt.Errorf("configuration: %w", err)
	}
	if err = textfile.UnmarshalStrict(text, &c); err == nil {
		err = c.check()
	}
	if err != nil {
		return c, fmt.Errorf("configuration %s: %w", name, err)
	}
	if string(c.Nodes.Attestation) == "null" {
		c.Nodes.Attestation = nil
	}
	return c, nil
}

// check refuses values that would only fail later, in a node or in a client.
func (c *Config) check() error {
	if u, err := url.Parse(c.PublicURL); c.PublicURL != "" && (err != nil || u.Scheme != "https" || u.Host == "") {
		return fmt.Errorf("publicUrl is %q: it must begin with https:// and a host", c.PublicURL)
	}
	if c.Endpoint.Domain != "" {
		if err := checkDomain(c.Endpoint.Domain); err != nil {
			return fmt.Errorf("endpoint.domain: %w", err)
		}
	}
	levels := []string{"", "trace", "debug", "info", "fail", "fatal", "0", "1", "2", "3", "4"} // as --log-level of a node
	if !slices.Contains(levels, strings.ToLower(c.Nodes.LogLevel)) {
		return fmt.Errorf("nodes.logLevel is %q: the levels of nodes are trace, debug, info, fail and fatal", c.Nodes.LogLevel)
	}
	const least, most = 10, 12 * 60 * 60
	short := c.Certificates
	for key, value := range map[string]int{
		"nodeSeconds": short.NodeSeconds, "serviceSeconds": short.ServiceSeconds, "serverSeconds": short.ServerSeconds, "caSeconds": short.CASeconds,
	} {
		if value != 0 && (value < least || value > most) {
			return fmt.Errorf("certificates.%s is %d: use %d to %d, or leave it out for the usual validity", key, value, least, most)
		}
	}
	return nil
}

func seconds(n int) time.Duration { return time.Duration(n) * time.Second }

func on(setting *bool) bool { return setting == nil || *setting }
