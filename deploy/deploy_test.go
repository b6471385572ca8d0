//go:build linux

package deploy

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"synod/internal/image/launch"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
	"synod/internal/node/config"
)

func read(path ...string) string { return string(testkit.Must(os.ReadFile(filepath.Join(path...)))) }

func put(t *testing.T, name, text string) {
	t.Helper()
	if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

// script returns a function that runs a cloud's script in dir. No program that reaches a cloud is real.
// Its words are variables if they have an equals sign, and otherwise arguments.
func script(t *testing.T, cloud, dir string) func(words ...string) (string, error) {
	t.Helper()
	tier.Check(t) // which installs jq
	if _, err := exec.LookPath("jq"); err != nil {
		t.Skip("the scripts need jq")
	}
	for _, name := range append(testkit.Must(filepath.Glob(cloud+"/*")), "common.sh", "seats.sh", "testdata/fake") {
		read(name) // or Go would keep a result after the file has changed
	}
	bin := t.TempDir()
	for _, program := range []string{"az", "gcloud", "terraform", "docker", "curl", "mke2fs", "synod"} {
		if err := os.Symlink(testkit.Must(filepath.Abs("testdata/fake")), filepath.Join(bin, program)); err != nil {
			t.Fatal(err)
		}
	}
	for _, name := range []string{"a b_cert.pem", "a b_enc_pubk.pem", "a b_privk.pem"} {
		put(t, filepath.Join(dir, name), name)
	}
	put(t, filepath.Join(dir, "policy.json"), `{"snp": {"minimum_tcb": []}, "tdx": {}, "azure_cvm": {}, "virtual": {}}`)
	return func(words ...string) (string, error) {
		cmd := exec.CommandContext(t.Context(), "bash", testkit.Must(filepath.Abs(cloud+"/up.sh")))
		cmd.Dir, cmd.Env = dir, []string{
			"PATH=" + bin + ":" + os.Getenv("PATH"), "NAME=bank", "MEMBERS=.", "POLICY=policy.json", "IMAGE=.", "ARCHIVE=image.tar",
			"CONSTITUTION=" + testkit.Repo("constitutions/default"), "GROUP=g", "PROJECT=p", "ZONE=z-a", "CLIENTS=192.0.2.0/24", "DISK_GIB=1",
		}
		for _, word := range words {
			if strings.Contains(word, "=") {
				cmd.Env = append(cmd.Env, word)
			} else {
				cmd.Args = append(cmd.Args, word)
			}
		}
		out, err := cmd.CombinedOutput()
		return string(out), err
	}
}

func TestNodesJoinOnlyAVerifiedService(t *testing.T) {
	for cloud, template := range map[string]string{"azure-containers": "template.json", "azure-vms": "template.json", "google-tdx": "main.tf"} {
		t.Run(cloud, func(t *testing.T) {
			t.Parallel()
			dir := filepath.Join(t.TempDir(), `it's "a" $dir`)
			if err := os.Mkdir(dir, 0o700); err != nil {
				t.Fatal(err)
			}
			run, work := script(t, cloud, dir), filepath.Join(dir, "bank")
			if out, err := run(); err == nil || !strings.Contains(out, "the first node is not verified") {
				t.Fatalf("got %v, want a refusal:\n%s", err, out)
			}
			if early := append(testkit.Must(filepath.Glob(work+"/node[12]")), testkit.Must(filepath.Glob(work+"/service_cert.pem"))...); len(early) > 0 {
				t.Fatalf("%v exist before the first node is verified", early)
			}
			if policy := read(work, "policy.json"); strings.Contains(policy, "virtual") || !strings.Contains(policy, "constitution") || !strings.Contains(policy, "minimum_tcb") {
				t.Errorf("want the user's policy with the constitution and without virtual code:\n%s", policy)
			}

			put(t, filepath.Join(dir, "trusted"), "")
			put(t, filepath.Join(work, "node0", "unchanged"), "")
			if out, err := run(); err == nil || !strings.Contains(out, "comparison with the charter") || len(testkit.Must(filepath.Glob(work+"/node[12]"))) > 0 {
				t.Fatalf("got %v, want a refusal before other nodes start:\n%s", err, out)
			}
			put(t, filepath.Join(dir, "chartered"), "")
			var exit *exec.ExitError
			if out, err := run(); !errors.As(err, &exit) || exit.ExitCode() != 6 || !strings.Contains(out, "Pending:\nID\nID\n") {
				t.Fatalf("got %v, want the code 6 and the nodes that need votes:\n%s", err, out)
			}
			put(t, filepath.Join(dir, "voted"), "")
			if out, err := run(); err != nil {
				t.Fatalf("%v:\n%s", err, out)
			}
			read(work, "node0", "unchanged") // the second run must not make the first node again
			if n := strings.Count(read(dir, "calls"), "synod identity verify"); n != 6 {
				t.Errorf("got %d verifications, want one of the first node in each run, and one of each other", n)
			}
			if n := strings.Count(read(dir, "calls"), "--insecure"); n != 3 {
				t.Errorf("the service's certificate was fetched %d times, want no more once it is verified", n)
			}
			if out, err := run("GROUP=other", "ZONE=other"); err == nil || !strings.Contains(out, "choose another NAME") {
				t.Errorf("in another place: got %v, want a refusal:\n%s", err, out)
			}
			if secret := testkit.Must(filepath.Glob(work + "/node0/*privk*")); len(secret) > 0 {
				t.Errorf("the node gets %v", secret)
			}
			for i := range 3 {
				checkNode(t, filepath.Join(work, fmt.Sprint("node", i)), i, read(cloud, template))
			}
		})
	}
}

func TestASecondRunKeepsTheDisksThatTerraformKnows(t *testing.T) {
	dir := t.TempDir()
	run := script(t, "google-tdx", dir)
	put(t, filepath.Join(dir, "quota"), "") // Terraform fails when it comes to the first node
	for range 2 {
		if out, err := run(); err == nil {
			t.Fatalf("want Terraform's failure:\n%s", out)
		}
	}
	if calls := read(dir, "calls"); strings.Count(calls, "synod image disk") != 2 || strings.Count(calls, " apply ") != 3 {
		t.Errorf("want each disk once, the addresses once, and the node twice:\n%s", calls)
	}
}

// checkNode compares a node's configuration with the ports and addresses of a template.
func checkNode(t *testing.T, dir string, i int, template string) {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(dir, "node.json"))
	if err != nil { // a VM, whose init makes the configuration
		n, err := launch.Merge(launch.Default(), []byte(read(dir, launch.ValuesFile)), launch.Options{})
		if err != nil {
			t.Fatalf("node %d: %v", i, err)
		}
		for _, name := range n.Files {
			read(dir, name)
		}
		text = n.Config
	}
	c, err := config.Parse(text)
	if err != nil {
		t.Fatalf("node %d: %v", i, err)
	}
	nodes, clients := c.Network.NodeToNode.PublishedAddress, c.Network.RPCInterfaces["main"].PublishedAddress
	host, nodePort, _ := strings.Cut(nodes, ":")
	_, clientPort, _ := strings.Cut(clients, ":")
	if c.Network.NodeToNode.BindAddress != "0.0.0.0:"+nodePort || c.Network.RPCInterfaces["main"].BindAddress != "0.0.0.0:"+clientPort ||
		!strings.Contains(template, nodePort) || !strings.Contains(template, clientPort) {
		t.Errorf("node %d publishes %s and %s, which it does not bind or the template does not open", i, nodes, clients)
	}
	if host != fmt.Sprintf("bank-%d.westeurope.azurecontainer.io", i) && !strings.Contains(template, `"`+host+`"`) {
		t.Errorf("the template does not give node %d the address %s", i, host)
	}
	if i > 0 && read(dir, "service_cert.pem") != "certificate" {
		t.Errorf("node %d lacks the verified certificate", i)
	}
}
