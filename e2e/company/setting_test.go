//go:build e2e && linux

package company

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"synod/e2e/harness"
	"synod/internal/lab/testkit"
)

const (
	portal = "https://managed.example"
	bank   = "https://bank.networks.example"
	issuer = "https://login.example.com/realms/example"
)

// The servers are on one bridge and the people on another. Only the proxy is on both.
const (
	servers, office = "servers", "office"

	hostAddress   = "10.0.1.1"
	issuerAddress = "10.0.1.2"
	proxyAddress  = "10.0.2.1"
	names         = hostAddress + " managed.example bank.networks.example\n" + issuerAddress + " login.example.com\n"
)

// company is what an IT department has set up.
type company struct {
	t                     *testing.T
	disks                 string
	host, keycloak, proxy *machine
	people                int
}

func newCompany(t *testing.T) *company {
	t.Helper()
	c := &company{t: t, disks: t.TempDir()}
	harness.IP(t, "link add %s up type bridge", servers)
	harness.IP(t, "link add %s up type bridge", office)
	c.host = c.addServer("host", hostAddress)
	c.keycloak = c.addServer("keycloak", issuerAddress)
	c.proxy = c.addServer("proxy", "10.0.1.3")
	c.proxy.Plug(t, office, proxyAddress)

	c.issueCertificates()
	c.startKeycloak()
	c.startProxy()
	c.configureServer()
	c.configureNginx()
	c.keycloak.await("keycloak", "Listening on: https")
	c.bootHost()
	return c
}

// addServer adds a machine that can resolve the company's names.
func (c *company) addServer(name, address string) *machine {
	m := newMachine(c.t, filepath.Join(c.disks, name))
	m.Plug(c.t, servers, address)
	m.write("hosts", harness.ReadText(c.t, "/etc/hosts")+"\n"+names)
	m.profile += "mount --bind hosts /etc/hosts\n"
	return m
}

// addPerson adds a computer that resolves no name, and reaches only the proxy. It has the company's CA in a file.
func (c *company) addPerson(name string) *machine {
	c.people++
	m := newMachine(c.t, filepath.Join(c.disks, name))
	m.Plug(c.t, office, fmt.Sprint("10.0.2.", 10+c.people))
	m.profile += "export HTTPS_PROXY=http://" + proxyAddress + ":3128\n"
	c.host.send(m, "company-ca.pem")
	return m
}

// addEmployee adds a person who has been told where the managed server is.
func (c *company) addEmployee(name string) *machine {
	m := c.addPerson(name)
	m.profile += managedService.shows(c.t, "export SYNOD_SERVER=https://synod.example:8400 SYNOD_SERVER_CA=company-ca.pem\n", "https://synod.example:8400", portal)
	return m
}

// issueCertificates makes the company's CA, and the certificates of nginx and Keycloak.
func (c *company) issueCertificates() {
	ca := newMachine(c.t, filepath.Join(c.disks, "ca"))
	ca.run(`new() { openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 "$@"; }
		issue() {
			new -CA company-ca.pem -CAkey ca_privk.pem -keyout $1_privk.pem -out $1_cert.pem -subj /CN=$2 \
				-addext subjectAltName=DNS:$2 -addext basicConstraints=CA:FALSE
		}
		new -keyout ca_privk.pem -out company-ca.pem -subj /CN=Example
		issue proxy managed.example
		issue login login.example.com`)
	ca.send(c.host, "company-ca.pem", "proxy_cert.pem", "proxy_privk.pem")
	ca.send(c.proxy, "company-ca.pem")
	ca.send(c.keycloak, "login_cert.pem", "login_privk.pem")
}

// startKeycloak does not wait. Keycloak logs each event, so the story can ask what the issuer has seen.
func (c *company) startKeycloak() {
	home := testkit.Repo(".cache", "keycloak")
	out, code := c.keycloak.Try(c.t, "cp -r "+home+"/data data && mkdir data/import")
	if code != 0 {
		c.t.Fatalf("%sRun make keycloak.", out)
	}
	c.keycloak.write("data/import/example-realm.json", harness.ReadText(c.t, "testdata/example-realm.json"))
	c.keycloak.start("keycloak", "mount --bind data "+home+"/data && "+
		"JAVA_OPTS_APPEND='-XX:TieredStopAtLevel=1 -XX:-UsePerfData' "+home+"/bin/kc.sh start --optimized --import-realm "+
		"--cache=local --hostname=login.example.com --https-port=443 --spi-events-listener--jboss-logging--success-level=info "+
		"--https-certificate-file=$HOME/login_cert.pem --https-certificate-key-file=$HOME/login_privk.pem")
}

func (c *company) startProxy() {
	c.proxy.write("tinyproxy.conf", "Listen "+proxyAddress+"\nPort 3128\nConnectPort 443\nMaxClients 200\nTimeout 600\nLogLevel Info\n")
	c.proxy.start("tinyproxy", "tinyproxy -d -c tinyproxy.conf")
	c.proxy.await("tinyproxy", "Accepting connections")
}

// configureServer puts the manual's three settings into one file.
func (c *company) configureServer() {
	config := map[string]any{}
	for _, block := range []string{
		networking.block(c.t, "json", "publicUrl"),
		networking.block(c.t, "json", "domain"),
		managedService.block(c.t, "json", "oidc"),
	} {
		testkit.NoError(c.t, json.Unmarshal([]byte(block), &config))
	}
	oidc, ok := config["oidc"].(map[string]any)
	if !ok {
		c.t.Fatalf("got %v, want an object oidc", config)
	}
	oidc["issuer"] = issuer
	oidc["ca"] = "company-ca.pem"
	harness.WriteJSON(c.t, c.host.path("config.json"), config)
	c.host.write("client-secret", "only-for-tests\n")
}

// configureNginx adds to the manual's text what Debian's nginx.conf has, without its directories of the system.
func (c *company) configureNginx() {
	listen := networking.shows(c.t, "listen 127.0.0.1:8443 ssl")
	forPortal := strings.Replace(networking.block(c.t, "nginx", "managed.example"), "listen *:443 ssl", listen, 1)
	module := testkit.Repo(".cache/nginx/usr/lib/nginx/modules/ngx_stream_module.so")
	config := "load_module " + module + "; user root; daemon off; master_process off; pid nginx.pid; error_log stderr info; events {}\n" +
		networking.block(c.t, "nginx", "ssl_preread") + harness.NginxHTTP(forPortal)
	c.host.write("nginx.conf", strings.ReplaceAll(config, "/etc/nginx", "/run/home"))
}

// bootHost starts what systemd would, and waits until the portal can be reached.
func (c *company) bootHost() {
	harness.IP(c.t, "-n %s link set %s up", c.host.Netns, servers)
	c.host.start("server", "synod server --config config.json")
	c.host.await("server", "Ctrl-C")
	c.host.run("cp synod-server/ca.pem server_ca.pem")
	c.host.start("nginx", testkit.Repo("tools", "unpacked")+" nginx -e stderr -p $HOME -c nginx.conf")
	c.proxy.run("curl -fsS --retry 60 --retry-delay 1 --retry-connrefused --cacert company-ca.pem -o /dev/null " + portal + "/portal/")
}

// cutPower stops nginx, the server and the nodes before any of them ends, so that nobody sees a closed connection.
func (c *company) cutPower() {
	c.host.Signal(syscall.SIGSTOP)
	harness.IP(c.t, "-n %s link set %s down", c.host.Netns, servers)
	c.host.Kill(c.t)
}

// removeFromGroup acts as the administrator whom tools/keycloak has created.
func (c *company) removeFromGroup(account, group string) {
	c.proxy.run(`call() { curl -fsS --cacert company-ca.pem "https://login.example.com/$@"; }
		token=$(call realms/master/protocol/openid-connect/token -d 'grant_type=password&client_id=admin-cli&username=admin&password=only-for-tests' | jq -r .access_token)
		admin() { call "admin/realms/example/$@" --oauth2-bearer $token; }
		admin users/$(admin users?username=` + account + ` | jq -r '.[0].id')/groups/$(admin group-by-path/` + group + ` | jq -r .id) -X DELETE`)
}

// events counts the events of a type that Keycloak has logged for the command line's client.
func (c *company) events(kind string) int {
	count := 0
	for line := range strings.Lines(c.keycloak.read("keycloak.log")) {
		if strings.Contains(line, `type="`+kind+`"`) && strings.Contains(line, `clientId="synod-cli"`) {
			count++
		}
	}
	return count
}
