//go:build e2e

package e2e

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"synod/e2e/harness"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
	"synod/operator/api/v1alpha1"
)

// The guide's network loses the chart, and then its namespace. The manual's commands bring it back with its entries.
// Its volumes also outlive the CRDs, and go when a person asks for that.
func TestDeletedNamespaceReturns(t *testing.T) {
	tier.Search(t, "make kubernetes")
	own, err := startCluster(".cache/kubernetes/logs-kept", "synod-[lo]*")
	testkit.NoError(t, err)
	t.Cleanup(func() { testkit.NoError(t, own.Stop()) })
	s := fixtureOn(t, own)
	s.logOperatorsOnFailure()
	blocks := func(page, section string, least int) []string {
		return harness.Commands(t, harness.PageSection(t, page, section), least)
	}
	_, install, _ := strings.Cut(blocks(guidePage, "Install", 1)[0], "\n") // make kubernetes has built the images
	path, install, _ := strings.Cut(install, "\n")
	install = strings.Replace(install, ".cache/", testkit.Repo(".cache")+"/", 1)
	create, remove := blocks(guidePage, "Create a network", 2), blocks(guidePage, "Remove", 2)
	restore := blocks("docs/operate/backup.md", "Restore on Kubernetes", 2)
	approve := strings.Split(strings.TrimSpace(indented(harness.PageSection(t, "docs/operate/disaster-recovery.md", "On Kubernetes"))), "\n")
	forwarded := func(port string) string { // the reader sees "Forwarding from"
		return "curl --silent --insecure --retry 30 --retry-delay 1 --retry-connrefused https://127.0.0.1:" + port + "/node/version\n"
	}
	const (
		volumes   = "pv --selector=managed.synod/network=bank"
		refused   = "refused() { kubectl delete --dry-run=server \"$@\" 2>&1 | grep 'protected from deletion'; }\n"
		protect   = `kubectl patch snet bank --type=merge -p '{"spec":{"deleteProtection":%t}}'` + "\n"
		released  = "kubectl wait --for=jsonpath={.status.phase}=Released --timeout=3m " + volumes + "\n"
		hasEntry  = "synod entry list --as member0 --service-cert service_cert.pem | grep hello\n"
		deleteAll = "until kubectl delete namespace shop --wait=false; do kubectl get snet; done\n" // the policy reads from a cache
	)
	count := func(want int) string {
		return fmt.Sprintf("test $(kubectl get -o name %s | wc -l) = %d\n", volumes, want)
	}
	s.follow(path+"\n", refused+
		"kubectl config view --raw > kubeconfig; export KUBECONFIG=$PWD/kubeconfig; kubectl config set-context --current --namespace shop\n"+
		install+"kubectl create namespace shop\n"+create[0]+forwarded("8000")+create[1]+
		fmt.Sprintf(protect, true)+remove[0]+
		"refused namespace shop; refused snet bank; refused namespace synod; refused secret synod-operator-member -n synod\n"+
		fmt.Sprintf(protect, false)+deleteAll+released+count(3)+
		install+"kubectl wait --for=delete namespace/shop --timeout=3m\n"+
		// A GitOps tool would now apply the manifest as it is.
		"kubectl create namespace shop; kubectl apply -f bank.yaml\n"+
		`kubectl wait --for='jsonpath={.status.conditions[0].reason}=EarlierData' snet/bank --timeout=3m`+"\nkubectl delete namespace shop\n"+
		restore[0]+restore[1]+approve[0]+"\n"+approve[1]+"\n"+forwarded("8443")+"export SYNOD_URL=https://127.0.0.1:8443\n"+
		strings.Join(approve[2:], "\n")+"\n"+hasEntry+
		"kubectl wait --for=condition=Ready snet/bank --timeout=3m\n"+count(6)+
		"old=$(kubectl get pvc --selector=managed.synod/retained -o jsonpath='{.items[*].spec.volumeName}')\n"+
		"echo bank | kubectl synod disks delete bank; kubectl wait --for=delete --timeout=3m pv $old\n"+count(3)+
		remove[0]+"kubectl get crd -o name | grep managed.synod | xargs kubectl delete --wait=false\n"+deleteAll+released+count(3)+
		"kubectl synod disks delete bank --yes; kubectl wait --for=delete --timeout=3m "+volumes+"\n"+count(0))
}

// indented returns the commands that a page shows by indentation.
func indented(section string) (commands string) {
	for line := range strings.Lines(section) {
		command, ok := strings.CutPrefix(line, "    ")
		if ok {
			commands += command
		}
	}
	return commands
}

// A network with deletionPolicy Delete loses its claims, and comes back from its volumes. With DeleteNow, they go at once.
func TestDeletedVolumesStayForDays(t *testing.T) {
	tier.Search(t, "make kubernetes")
	s := newFixture(t)
	s.operator()
	v := s.openAs("shop", v1alpha1.NetworkSpec{Nodes: 1, DeletionPolicy: v1alpha1.PolicyDelete}, s.newMember())
	v.deposit("alice")
	s.says("shop", "no schedule backs this network up")
	previous := string(v.certificate())
	lastDay := func() string { return "until " + time.Now().UTC().AddDate(0, 0, 7).Format(time.DateOnly) }
	first := lastDay() // midnight may pass
	s.kubectl("delete", "snet/shop")
	s.wait("the volume stays for seven days", func() error {
		out, err := s.plugin("disks", "list")
		if !strings.Contains(out, first) && !strings.Contains(out, lastDay()) {
			return fmt.Errorf("%s (%v)", out, err)
		}
		return nil
	})
	testkit.Must(s.plugin("disks", "claim", "shop"))
	s.restore("shop", &v1alpha1.RestoreSource{Retained: "shop"})
	v.reopened(previous)
	v.must(http.MethodGet, "/app/account/alice", "")

	volume := s.kubectl("get", "pvc", "--selector=!managed.synod/retained", "-o", "jsonpath={.items[0].spec.volumeName}")
	s.kubectl("patch", "snet/shop", "--type=merge", "--patch", `{"spec":{"deletionPolicy":"DeleteNow"}}`)
	s.kubectl("delete", "snet/shop")
	s.kubectl("wait", "--for=delete", "pv/"+volume, "--timeout=3m")
}
