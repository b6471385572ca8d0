//go:build e2e

package leaks

import (
	"fmt"
	"net/http"
	"os"
	"regexp"
	"strings"
	"syscall"

	"synod/e2e/harness"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/ports"
)

// ways are the documented ways to create a service. They pass only what the guides demand, and free ports.
var ways = []struct {
	name, ledger string
	create       func(*service)
}{
	{"own nodes", "", (*service).startOwnNode},
	{"seats", "", (*service).foundSeats},
	{"sandbox", "", (*service).startSandbox},
	{"managed application", "", (*service).createNetwork},
	{"managed private ledger", "private", (*service).createNetwork},
	{"managed public ledger", "public", (*service).createNetwork},
}

// writeApplication writes the template of "synod app init", with one more endpoint, which writes to a public table.
func (s *service) writeApplication() {
	s.synod("app init notes")
	source := harness.ReadText(s.t, s.path("notes/src/app.ts")) + `
export function putPrice(request: EndpointRequest): EndpointResponse {
  ccf.kv["public:prices"].set(ccf.strToBuf(request.caller.id!), request.body.arrayBuffer());
  return { statusCode: 204 };
}
`
	testkit.NoError(s.t, os.WriteFile(s.path("notes/src/app.ts"), []byte(source), 0o600))
	metadata := decode[map[string]map[string]any](s.t, harness.ReadText(s.t, s.path("notes/app.json")))
	metadata["endpoints"]["/prices"] = map[string]any{"put": map[string]any{
		"js_module": "app.js", "js_function": "putPrice", "mode": "readwrite", "authn_policies": []string{"user_cert"},
	}}
	harness.WriteJSON(s.t, s.path("notes/app.json"), metadata)
}

func (s *service) deploy() {
	s.writeApplication()
	s.synod("app deploy notes --url "+s.url+" --service-cert "+s.cert, s.voters...)
}

// start runs a command in the background, with its output in a file, as the guides do.
func (s *service) start(log, line string) *harness.Process {
	return s.run.Start(s.t, syscall.SIGTERM, "sh", "-c", line+" > "+s.path(log)+" 2>&1")
}

// awaitText waits until a program has written a file with a text.
func (s *service) awaitText(p *harness.Process, file, text string) {
	p.Await(s.t, func() error {
		written, _ := os.ReadFile(s.path(file)) // it may not exist yet
		if !strings.Contains(string(written), text) {
			return fmt.Errorf("%s lacks %q: %s", file, text, written)
		}
		return nil
	})
}

func (s *service) awaitReady(url, what string) {
	c := s.newCaller("a client")
	testkit.Eventually(s.t, patience, "the "+what+" of "+url, func() bool {
		got, err := c.send(http.MethodGet, url+"/node/ready/"+what, "")
		return err == nil && got.status == http.StatusNoContent
	})
}

// startOwnNode starts the first node of docs/operate/nodes.md, with the configuration on that page.
func (s *service) startOwnNode() {
	page := harness.PageSection(s.t, "docs/operate/nodes.md", "Start a service")
	config := regexp.MustCompile(`(?s)node0/node.json <<END\n(.*?)\nEND`).FindStringSubmatch(page)[1]
	address := ports.Address(s.t)
	config = strings.NewReplacer("$CONSTITUTIONS", testkit.Repo("constitutions"), "127.0.0.1:8000", address, "127.0.0.1:8100", ports.Address(s.t)).Replace(config)
	for _, name := range []string{"member0", "member1", "member2"} {
		s.synod("member keygen --enc-key --name " + name)
		s.voters = append(s.voters, "--as", name)
	}
	s.run.Run(s.t, "mkdir", "node0")
	testkit.NoError(s.t, os.WriteFile(s.path("node0/node.json"), []byte(config), 0o600))
	node := s.start("node0/node.log", "cd node0 && exec synod-node --config node.json --log-level info")
	s.awaitText(node, "service_cert.pem", "END CERTIFICATE")
	s.url, s.cert = "https://"+address, s.path("service_cert.pem")
	s.awaitReady(s.url, "gov")

	at := " --url " + s.url + " --service-cert " + s.cert
	s.synod("charter write --config node0/node.json --after-reboot people")
	s.synod("member activate --charter charter.json"+at, s.voters...)
	s.synod("proposal create --action transition_service_to_open --arg next_service_identity=@service_cert.pem --vote"+at, s.voters...)
	s.awaitReady(s.url, "app")
	s.deploy()
}

// foundSeats follows docs/operate/seats.md, for three parties in one directory.
func (s *service) foundSeats() {
	parties := []string{"alice", "bob", "carol"}
	var urls []string
	for _, name := range parties {
		port, _ := ports.Range(s.t, 2)
		s.synod(fmt.Sprintf("seat keygen --name %s --address 127.0.0.1:%d", name, port))
		s.voters = append(s.voters, "--as", name)
		urls = append(urls, fmt.Sprint("https://127.0.0.1:", port))
	}
	var founders []*harness.Process
	for i, name := range parties {
		const run = "exec synod seat run --as %[1]s_host --dir %[1]s_seat --policy %[1]s_trust.json --virtual --start=%[2]t *_party.json"
		s.start(name+"_seat.log", fmt.Sprintf(run, name, i == 0))
		found := fmt.Sprintf("exec synod seat found --as %[1]s --out %[1]s_trust.json --virtual *_party.json", name)
		founders = append(founders, s.start(name+"_found.log", found))
	}
	for i, founder := range founders {
		if founder.Wait(s.t) != 0 {
			s.t.Fatal(harness.ReadText(s.t, s.path(parties[i]+"_found.log")))
		}
	}
	s.url, s.cert = urls[0], s.path("service_cert.pem")
	s.synod("identity get --policy alice_trust.json --out service_cert.pem --url " + s.url)
	for _, url := range urls {
		s.awaitReady(url, "app")
	}
	s.deploy()
}

func (s *service) startSandbox() {
	s.writeApplication()
	address := ports.Address(s.t)
	s.awaitText(s.start("sandbox.log", "exec synod sandbox --app notes --dir sb --address "+address), "sandbox.log", "is open at")
	s.url, s.cert = "https://"+address, s.path("sb/service_cert.pem")
	s.voters = strings.Fields("--as sb/member0 --as sb/member1 --as sb/member2")
}

func (s *service) createNetwork() {
	s.startServer()
	s.t.Cleanup(s.deleteNetwork)
	s.synod("network up bank " + map[string]string{"private": "--kind ledger", "public": "--kind ledger --ledger-type public"}[s.ledger])
	s.url = decode[struct{ Properties struct{ AppURI string } }](s.t, s.synod("network show bank -o json")).Properties.AppURI
	s.cert, s.admin, s.voters = s.path("bank/service_cert.pem"), "bank/member0", []string{"--as", "bank/member0"}
	if s.ledger == "" {
		s.deploy()
	}
}
