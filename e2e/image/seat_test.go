//go:build e2e

package image

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"synod"
	"synod/client"
	"synod/e2e/harness"
	"synod/internal/base/sha256hex"
	"synod/internal/image/launch"
	"synod/internal/image/pack"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
	"synod/internal/member/seats"
)

// seatsHost has all seats. A guest and the processes both reach it, which is not so for a loopback address.
const seatsHost = "192.0.2.1"

var partyFiles = []string{"alice_party.json", "bob_party.json", "carol_party.json"}

// TestMachineReturnsToItsSeat has Alice's seat in a machine, and those of Bob and Carol in processes.
func TestMachineReturnsToItsSeat(t *testing.T) {
	tier.Search(t, "make image-test")
	if !isInOwnNetwork(t) {
		return
	}
	w := newSeatWorld(t)
	checkWhatTheNodeSees(t, w)

	disk := w.disk()
	g := w.boot(builtImage, disk)
	if string(g.output(t, "endorsements/chip.pem")) != "cached" {
		t.Error("the machine does not pass on its cached endorsements")
	}
	w.found(g.output(t, launch.ServiceCertificateFile))
	hosts := w.startHosts()
	first := w.awaitVoters("")
	written := w.write()

	g.cutPower(t)
	g = w.boot(builtImage, disk)
	second := w.awaitVoters(first)
	w.write()
	w.retry(func(ctx context.Context, cl *client.Client) error { return cl.WaitCommitted(ctx, written) })
	if !regexp.MustCompile(`with [1-9]\d* ledger files`).MatchString(g.console(t)) {
		t.Error("the new node has not got the ledger files of the old one")
	}

	// An upgrade, to an image that members allow only later.
	g.stopCleanly(t, disk)
	binary := harness.ReadText(t, harness.Bin("synod-node")) + "next"
	testkit.NoError(t, os.WriteFile(w.path("next-node"), []byte(binary), 0o600))
	next := imageOf(t, w.path("next-node"))
	g = w.boot(next, disk)
	g.awaitLine(t, "seat: the node has ended", 1)
	w.allow(sha256hex.Sum([]byte(binary)))
	w.awaitVoters(second)

	// The other two restart at once, so the machine replaces its node by one that offers the ledger.
	for _, host := range hosts {
		host.Kill(t)
	}
	w.startHosts()
	g.awaitLine(t, "offering this host's ledger", 1)
	g.stopCleanly(t, disk)

	// Now two nodes' directories share files.
	g = w.boot(next, disk)
	g.awaitLine(t, "offering this host's ledger", 1)
	g.stopCleanly(t, disk)
}

// checkWhatTheNodeSees boots an image whose node lists all files, and ends. It lists names, which modes do not hide.
func checkWhatTheNodeSees(t *testing.T, w *seatWorld) {
	lister := w.path("lister")
	harness.Runner{Timeout: stepWait, Env: append(os.Environ(), "CGO_ENABLED=0")}.Run(t, "go", "build", "-o", lister, "./testdata/lister")
	g := w.boot(imageOf(t, lister), w.disk())
	g.awaitLine(t, "a link gives: open /data/ledger/link: too many levels of symbolic links", 2)
	g.pressPowerButton(t)
	g.end(t)
	allowed := regexp.MustCompile(`^(/data/endorsements/chip.pem|/run/input/(config.json|launch.base64|files/(constitution.js|node_data.json|member\d_\w+\.\w+)))$`)
	_, list, _ := strings.Cut(g.console(t), "the node sees [")
	list, _, _ = strings.Cut(list, "]")
	others := slices.DeleteFunc(strings.Fields(list), allowed.MatchString)
	if len(others) > 0 || !strings.Contains(list, "chip.pem") {
		t.Errorf("the node sees %s, and must not see %s", list, others)
	}
}

// isInOwnNetwork runs the test again in a network namespace with seatsHost, unless this is that run.
func isInOwnNetwork(t *testing.T) bool {
	const variable = "SYNOD_OWN_NETWORK"
	if os.Getenv(variable) != "" {
		return true
	}
	const script = `PATH=$PATH:/usr/sbin:/sbin; ip link set lo up && ip address add ` + seatsHost + `/32 dev lo && "$0" "$@"; exit`
	run := harness.Runner{Timeout: 3 * stepWait, Env: append(os.Environ(), variable+"=1")}
	out, code := run.TryCombined(t, "unshare", "--map-root-user", "--net", "--pid", "--fork", "--kill-child", "--mount-proc",
		"bash", "-c", script, os.Args[0], "-test.v", "-test.run=^"+t.Name()+"$")
	t.Log(out)
	if code != 0 {
		t.Errorf("exit code %d", code)
	}
	return false
}

// seatWorld has the files of three parties.
type seatWorld struct {
	t       *testing.T
	run     harness.Runner
	service []byte // certificate
}

func seatAddress(party int) string { return fmt.Sprintf("%s:%d", seatsHost, 8000+10*party) }

func newSeatWorld(t *testing.T) *seatWorld {
	dir := t.TempDir()
	w := &seatWorld{t: t, run: harness.Runner{Dir: dir, Timeout: stepWait, Env: append(os.Environ(), "XDG_STATE_HOME="+dir, "XDG_CONFIG_HOME="+dir)}}
	for i, name := range []string{"alice", "bob", "carol"} {
		w.run.Run(t, harness.Bin("synod"), "seat", "keygen", "--name", name, "--address", seatAddress(i))
	}
	// An emulated node is slow. Small files are soon committed, so a new node can keep them.
	const consensus = `"consensus": {"election_timeout": "15s"}`
	for name, content := range map[string]string{
		"settings.json": `{` + consensus + `, "ledger": {"chunk_size": "20KB"}}`,
		"launch.json":   strings.Replace(string(virtualDocument()), `"ledger": {`, consensus+`, "ledger": {"chunk_size": "20KB", `, 1),
		"values.json": `{"seat": {"host_certificate_file": "alice_host_cert.pem", "host_key_file": "alice_host_privk.pem",
			"start": {"party_files": ["` + strings.Join(partyFiles, `", "`) + `"], "recovery_threshold": 2, "action_files": []}},
			"network": {"node_to_node_interface": {"published_address": "` + seatsHost + `:8001"},
			"rpc_interfaces": {"main": {"published_address": "` + seatAddress(0) + `"}}}}`,
		"chip.pem": "cached",
	} {
		testkit.NoError(t, os.WriteFile(w.path(name), []byte(content), 0o600))
	}
	return w
}

func (w *seatWorld) path(name string) string { return filepath.Join(w.run.Dir, name) }

func (w *seatWorld) disk() string {
	disk := filepath.Join(w.t.TempDir(), "data.raw")
	w.run.Run(w.t, harness.Bin("synod"), "image", "disk", "data", "--launch", "launch.json", "--values", "values.json", "--size", "1", "--out", disk)
	debugfs(w.t, disk, "mkdir endorsements", "cd endorsements", "write "+w.path("chip.pem")+" chip.pem")
	return disk
}

func (w *seatWorld) boot(image, disk string) *guest {
	network := fmt.Sprintf("user,id=net,ipv6=off,hostfwd=tcp:%[1]s:8000-:8000,hostfwd=tcp:%[1]s:8001-:8001", seatsHost)
	return bootGuest(w.t, []string{
		"-kernel", filepath.Join(image, pack.KernelFile), "-initrd", filepath.Join(image, pack.InitrdFile), "-append", launch.CommandLine, "-netdev", network,
	}, disk)
}

// imageOf returns the directory of an image with another node.
func imageOf(t *testing.T, node string) string {
	image, err := pack.Build(pack.Options{Parts: builtImage, OwnParts: true, Node: node, Out: t.TempDir()})
	testkit.NoError(t, err)
	return image.Dir
}

// allow lets two members vote for a node's binary.
func (w *seatWorld) allow(digest string) {
	as := func(name string, args ...string) string {
		args = append(args, "--as", name, "--policy", name+"_trust.json", "--url", "https://"+seatAddress(1), "-o", "json")
		return w.run.Run(w.t, harness.Bin("synod"), args...)
	}
	var proposal struct {
		ID string `json:"proposalId"`
	}
	created := as("alice", "proposal", "create", "--action", "add_virtual_host_data", "--arg", "host_data="+digest)
	testkit.NoError(w.t, json.Unmarshal([]byte(created), &proposal))
	as("bob", "proposal", "vote", proposal.ID)
	as("carol", "proposal", "vote", proposal.ID)
}

// found lets all members open the service of the machine.
func (w *seatWorld) found(service []byte) {
	w.service = service
	founded := make(chan string)
	for _, name := range []string{"alice", "bob", "carol"} {
		go func() {
			args := append([]string{"seat", "found", "--virtual", "--as", name, "--out", name + "_trust.json"}, partyFiles...)
			out, err := w.run.Command(w.t.Context(), harness.Bin("synod"), append(args, "--timeout", "5m")...).CombinedOutput()
			if err == nil {
				out = nil
			}
			founded <- string(out)
		}()
	}
	failures := <-founded + <-founded + <-founded
	if failures != "" {
		w.t.Fatal(failures)
	}
}

func (w *seatWorld) startHosts() (hosts []*harness.Process) {
	for _, name := range []string{"bob", "carol"} {
		args := []string{"seat", "run", "--virtual", "--as", name + "_host", "--policy", name + "_trust.json", "--dir", name, "--config", "settings.json"}
		hosts = append(hosts, w.run.Start(w.t, os.Interrupt, harness.Bin("synod"), append(args, partyFiles...)...))
	}
	return hosts
}

// retry asks the machine's node until f succeeds.
func (w *seatWorld) retry(f func(context.Context, *client.Client) error) {
	w.t.Helper()
	testkit.Retry(w.t, stepWait/2, func() error {
		ctx, cancel := context.WithTimeout(w.t.Context(), time.Minute)
		defer cancel()
		cl, err := client.Dial("https://"+seatAddress(0), client.WithServiceCertificate(w.service), client.WithoutProxy())
		if err != nil {
			return err
		}
		defer cl.Close()
		return f(ctx, cl)
	})
}

// awaitVoters waits until all seats vote, and Alice's with another node than old. It returns that node.
func (w *seatWorld) awaitVoters(old synod.NodeID) (node synod.NodeID) {
	w.t.Helper()
	w.retry(func(ctx context.Context, cl *client.Client) error {
		view, err := seats.Observe(ctx, cl)
		if err != nil {
			return err
		}
		waits := slices.ContainsFunc(view.Seats, func(s seats.Seat) bool { return view.StateOf(s) != seats.Voting || s.NodeID == old })
		if waits || len(view.Seats) != 3 || len(view.Voters) != 3 {
			return fmt.Errorf("the seats are %+v", view)
		}
		node = view.Seats[0].NodeID
		return nil
	})
	return node
}

// write commits an acknowledgement of Bob's, which needs no application.
func (w *seatWorld) write() (tx synod.TxID) {
	w.t.Helper()
	signer, err := client.NewKeySigner([]byte(harness.ReadText(w.t, w.path("bob_cert.pem"))), []byte(harness.ReadText(w.t, w.path("bob_privk.pem"))))
	testkit.NoError(w.t, err)
	w.retry(func(ctx context.Context, cl *client.Client) error {
		tx, err = client.NewBoundMember(cl, signer).ActivateUnchecked(ctx)
		if err != nil {
			return err
		}
		return cl.WaitCommitted(ctx, tx)
	})
	return tx
}

func (g *guest) awaitLine(t *testing.T, text string, times int) {
	t.Helper()
	testkit.Eventually(t, stepWait/2, fmt.Sprintf("%q on the console", text), func() bool {
		console := g.console(t)
		if strings.Contains(console, "powering off") {
			t.Fatalf("the machine has ended without %q", text)
		}
		return strings.Count(console, text) >= times
	})
}

// cutPower ends QEMU without a word to the guest.
func (g *guest) cutPower(t *testing.T) {
	t.Helper()
	_, err := io.WriteString(g.monitor, `{"execute": "qmp_capabilities"} {"execute": "quit"}`+"\n")
	testkit.NoError(t, err)
	testkit.NoError(t, g.wait())
}

func (g *guest) stopCleanly(t *testing.T, disk string) {
	t.Helper()
	g.pressPowerButton(t)
	s := g.end(t)
	if s.Exit == nil || *s.Exit != 0 {
		t.Errorf("the machine ended with %+v", s)
	}
	if strings.Contains(debugfs(t, disk, "stats -h"), "needs_recovery") {
		t.Error("the disk was not unmounted")
	}
}
