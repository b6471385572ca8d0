//go:build linux && !nonodes

package managedcmd

import (
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"net/http"
	"os"
	"path/filepath"
	"testing"

	"synod/internal/cli/command"
	"synod/internal/lab/testkit"
	"synod/internal/managed/armclient"
	"synod/internal/managed/server"
)

func TestCommandsReachAServerWithACompanysCertificate(t *testing.T) {
	pair := quietTLSServer(t, http.NotFound)
	key := testkit.Must(x509.MarshalPKCS8PrivateKey(pair.TLS.Certificates[0].PrivateKey))
	var config server.Config
	config.TLS.Certificate = writeFile(t, certificateOf(pair))
	config.TLS.Key = writeFile(t, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key}))
	info := startServer(t, config)
	newPerson(t, map[string]string{"SYNOD_SERVER_DATA": info.Data}).succeeds("list", "")

	elsewhere := newPerson(t, map[string]string{"SYNOD_SERVER": info.URL, "SYNOD_TOKEN": testkit.Must(readToken(info.TokenFile))})
	elsewhere.fails("list", "pass that CA's certificate with --server-ca")
	elsewhere.fails("list --server-ca "+writeFile(t, nil), "CA certificate")
	elsewhere.succeeds("list --server-ca "+config.TLS.Certificate, "")
}

func TestCommandsOnTheServersMachineNeedNotItsProxy(t *testing.T) {
	proxy := quietTLSServer(t, http.NotFound) // its CA is unknown to the commands
	info := startServer(t, server.Config{PublicURL: proxy.URL})
	ann := newPerson(t, map[string]string{"SYNOD_SERVER_DATA": info.Data})
	ann.succeeds("list", "")
	ann.succeeds("list --server "+proxy.URL, "")
	ann.fails("list --server-ca "+writeFile(t, certificateOf(proxy)), "Not Found") // whoever names the proxy's CA means the proxy
}

// The token of a data directory allows everything. It must not go to each server with a certificate that the system trusts.
func TestWhichCAsAndWhichTokenAConnectionHas(t *testing.T) {
	const public, other = "https://synod.example", "https://other.example"
	ownCA := &armclient.Info{URL: public, CA: "ca.pem"}
	proxied := &armclient.Info{URL: public, CA: "ca.pem", BehindProxy: true}
	companyCA := &armclient.Info{URL: public}
	for name, test := range map[string]struct {
		local             *armclient.Info
		server, userToken string
		use               tokenUse
		wantSystem        bool
		wantToken         string
	}{
		"own server":                       {ownCA, "", "", withToken, false, "local"},
		"own server, by another name":      {ownCA, other, "", withToken, false, "local"},
		"own server behind a proxy":        {proxied, "", "", withToken, true, "local"},
		"own server with tls.certificate":  {companyCA, "https://SYNOD.example:443/", "", withToken, true, "local"},
		"own server on loopback":           {companyCA, "https://localhost:8400", "", withToken, true, "local"},
		"beside one with tls.certificate":  {companyCA, other, "", withToken, true, ""},
		"beside one behind a proxy":        {proxied, other, "", withToken, false, "local"},
		"beside one, with its own token":   {ownCA, other, "user", withToken, true, "user"},
		"beside one, for an invitation":    {ownCA, other, "user", withoutToken, true, ""},
		"on a machine without a server":    {nil, other, "user", withToken, true, "user"},
		"an invitation of the own server ": {ownCA, public, "user", withoutToken, false, ""},
	} {
		p := newPerson(t, map[string]string{"SYNOD_TOKEN": test.userToken})
		data := p.variables["SYNOD_SERVER_DATA"]
		if test.local != nil {
			testkit.NoError(t, os.WriteFile(filepath.Join(data, armclient.InfoFile), testkit.Must(json.Marshal(test.local)), 0o600))
			testkit.NoError(t, os.WriteFile(filepath.Join(data, "token"), []byte("local\n"), 0o600))
		}
		if test.local != nil && test.local.CA != "" {
			testkit.NoError(t, os.WriteFile(filepath.Join(data, "ca.pem"), []byte("a CA"), 0o600))
		}
		cfg, err := (&control{env: p.env(), data: data, url: test.server}).connection(test.use)
		system := cfg.AlsoSystem || cfg.Authority == nil
		if err != nil || system != test.wantSystem || cfg.Token != test.wantToken {
			t.Errorf("%s: got the system's CAs: %v, the token %q, %v", name, system, cfg.Token, err)
		}
	}
}

func TestNamedCAOfAnotherServerBringsNoTokenOfTheDefaultDirectory(t *testing.T) {
	t.Chdir(t.TempDir())
	const data, public, other = command.DefaultServerData, "https://synod.example", "https://other.example"
	testkit.NoError(t, os.Mkdir(data, 0o700))
	for name, text := range map[string]string{
		data + "/token": "local", data + "/ca.pem": "its CA", "copy.pem": "its CA", "company.pem": "another CA",
		data + "/" + armclient.InfoFile: string(testkit.Must(json.Marshal(armclient.Info{URL: public}))),
	} {
		testkit.NoError(t, os.WriteFile(name, []byte(text), 0o600))
	}
	for name, test := range map[string]struct{ data, server, ca, want string }{
		"another server":               {data, other, "company.pem", ""},
		"the user names the directory": {"./" + data, other, "company.pem", "local"},
		"its proxy":                    {data, public, "company.pem", "local"},
		"another name, with its CA":    {data, other, "copy.pem", "local"},
		"this machine":                 {data, "https://127.0.0.1:8400", "company.pem", "local"},
	} {
		n := &control{env: newPerson(t, map[string]string{}).env(), data: test.data, url: test.server, ca: test.ca}
		cfg, err := n.connection(withToken)
		if err != nil || cfg.Token != test.want {
			t.Errorf("%s: got the token %q and %v, want %q", name, cfg.Token, err, test.want)
		}
	}
}
