//go:build e2e

package leaks

import (
	"context"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"

	"synod/e2e/harness"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/ports"
	"synod/internal/managed/azure"
	"synod/internal/managed/model"
)

const serverVersion = "api-version=" + azure.OwnVersion

// server is the managed server of a service.
type server struct {
	url    string
	routes []route
	leaver *caller // has signed in with the key of the member who will be removed
	script *caller // has an access token that will be revoked
}

var signInCode = regexp.MustCompile(`#code=(\w+)`)

// startServer follows docs/operate/managed-service.md.
func (s *service) startServer() {
	address := ports.Address(s.t)
	s.server = &server{url: "https://" + address}
	harness.WriteJSON(s.t, s.path("ports.json"), ports.ForServer(s.t, map[string]any{}))

	// The server must outlast the test's context, to delete the network: its nodes would go on running.
	ctx, stop := context.WithCancel(context.WithoutCancel(s.t.Context()))
	process := s.run.Command(ctx, "sh", "-c", "exec synod server --listen "+address+" --config ports.json > server.log 2>&1")
	testkit.NoError(s.t, process.Start())
	s.t.Cleanup(func() {
		stop()
		_ = process.Wait() // it was killed
	})
	testkit.Eventually(s.t, patience, "the start of the server", func() bool {
		_, _, code := s.run.Try(s.t, "grep", "-qs", "Ctrl-C", "server.log")
		return code == 0
	})
	s.keys = append(s.keys,
		newMark("the server's token", strings.TrimSpace(harness.ReadText(s.t, s.path("synod-server/token")))),
		newMark("the code that signs in as the server's owner", signInCode.FindStringSubmatch(harness.ReadText(s.t, s.path("server.log")))[1]))
}

func (s *service) deleteNetwork() {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(s.t.Context()), patience)
	defer cancel()
	output, err := s.run.Command(ctx, harness.Bin("synod"), "network", "delete", "bank", "--yes").CombinedOutput()
	if err != nil {
		s.t.Errorf("delete the network: %v: %s", err, output)
	}
}

// invite gives a key the role member on the server, and returns the key's session.
func (s *service) invite(keys, name string) *caller {
	link := strings.Fields(s.saveOutput(keys+"_invitation.txt", "network invite bank --no-share "+keys))[0]
	_, secret, _ := strings.Cut(link, "#")
	accepted := s.saveOutput(keys+"_accepted.txt", "network join --server-ca synod-server/ca.pem --as "+keys+" "+link)
	code := signInCode.FindStringSubmatch(s.saveOutput(keys+"_portal.txt", "portal --as "+keys))[1]
	s.keys = append(s.keys, newMark("an invitation", secret), newMark("a code that signs in", code),
		newMark("an invitee's first code", signInCode.FindStringSubmatch(accepted)[1]))
	return s.signIn(s.newCaller(name), "code", code)
}

func (s *service) signIn(c *caller, way, secret string) *caller {
	c.header.Set("Origin", s.server.url)
	c.must(http.MethodPost, s.server.url+"/portal/v1/session", fmt.Sprintf("{%q: %q}", way, secret))
	return c
}

// withRole returns a caller with an access token, and a session of the portal.
func (s *service) withRole(name, role, scope string) *caller {
	token := strings.TrimSpace(s.saveOutput(role+".token", "server tokens create "+role+" --role "+role+" --scope "+scope))
	s.keys = append(s.keys, newMark("the token of "+name, token))
	c := s.signIn(s.newCaller(name), "token", token)
	c.header.Set("Authorization", "Bearer "+token)
	return c
}

func (s *service) tryServer(nodeRoutes []route) {
	listed := map[string]bool{}
	s.addDocument(listed, harness.ReadText(s.t, testkit.Repo("docs/reference/management-api.json")))
	routes := s.table(listed, "server")
	s.server.routes = routes
	s.synod("backup create bank")

	subscription := "00000000-0000-0000-0000-000000000001"
	s.values["subscription"], s.values["group"], s.values["name"], s.values["namespace"] = subscription, "default", "bank", model.ProviderName
	s.values["file"], s.values["address"] = s.values["chunk_name"], s.url
	s.synod("member keygen --enc-key=false --curve secp256r1 --name invitee")
	leaver, invitee := s.server.leaver, s.invite("invitee", "an invitee whom no vote has admitted")
	script := s.withRole("a member's script", "member", "/")
	reader, operator := s.withRole("a reader", "reader", "/"), s.withRole("an operator", "operator", "/")
	tenant := s.withRole("the owner of another group", "owner", "/subscriptions/"+subscription+"/resourceGroups/other")
	s.server.script = script
	s.findMarkedObjects(leaver)

	// The management API takes a token, and no session.
	ofPortal := slices.DeleteFunc(slices.Clone(routes), func(r route) bool { return !strings.HasPrefix(r.path, "/portal/") })
	s.wantEntitled(leaver, s.server.url, ofPortal, "member")
	s.wantEntitled(script, s.server.url, routes, "member")
	// These callers may change the network, which would end the test.
	reads := slices.DeleteFunc(slices.Clone(routes), func(r route) bool { return !r.isRead() })
	s.wantNone(leaver, s.server.url, reads, append([]*mark{s.private}, s.keys...))
	s.wantNothing(operator, s.server.url, reads)
	for _, c := range []*caller{s.newCaller("a stranger"), reader, invitee, tenant} {
		s.wantNothingFromServer(c, nodeRoutes)
	}
}

// findMarkedObjects looks up the names of the backup, and of the row with the mark.
func (s *service) findMarkedObjects(member *caller) {
	network := s.server.url + "/portal/v1/networks/bank"
	backups := member.must(http.MethodGet, network+"/backups", "")
	s.values["share"] = regexp.MustCompile(`bank-\d[\w-]+`).FindString(string(backups.body))
	s.values["backup"] = s.values["share"]
	testkit.Retry(s.t, patience, func() error { // the server must notice the new member, and index the ledger
		page := member.call(http.MethodGet, network+"/tables?table="+s.values["table"]+"&contains="+s.public.value, "")
		rows := decode[struct{ Rows []struct{ ID int } }](s.t, string(page.body)).Rows
		if len(rows) == 0 {
			return page.errorf("no row has the mark")
		}
		s.values["row"] = fmt.Sprint(rows[0].ID)
		return nil
	})
}

// wantNothingFromServer also tries the two prefixes below which the portal passes requests on.
func (s *service) wantNothingFromServer(c *caller, nodeRoutes []route) {
	s.t.Helper()
	s.wantNothing(c, s.server.url+"/portal/v1/networks/bank/node/any", nodeRoutes)
	s.wantNothing(c, s.server.url+"/portal/v1/arm", s.server.routes)
	s.wantNothing(c, s.server.url, s.server.routes)
}

func (s *service) tryServerAfterRemoval(nodeRoutes []route) {
	for _, token := range decode[[]struct{ ID, Role string }](s.t, s.synod("server tokens list -o json")) {
		if token.Role == "member" {
			s.synod("server tokens revoke " + token.ID)
		}
	}
	leaver, script := s.server.leaver, s.server.script
	leaver.name, script.name = "a removed member", "a script whose token is revoked"
	testkit.Eventually(s.t, patience, "that the server notices the member's removal", func() bool {
		return leaver.call(http.MethodGet, s.server.url+"/portal/v1/networks/bank", "").status != http.StatusOK
	})
	s.wantNothingFromServer(leaver, nodeRoutes)
	s.wantNothingFromServer(script, nodeRoutes)
}
