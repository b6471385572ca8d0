package main

import (
	"cmp"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/duration"

	"synod/internal/managed/model"
	"synod/operator/api/v1alpha1"
)

func newStatus(p *session) *cobra.Command {
	var url string
	c := &cobra.Command{
		Use: "status [NETWORK]", Short: "Show a network, its nodes, and what you have to do",
		Long: `Shows a network: its state, address, certificates and last backup, its nodes, and
each condition that needs attention, with what you can do. It warns if no operator
keeps this status current.

It also asks the network who can read its private data, for at most 3 seconds.`,
		Args: args(0, 1),
		RunE: func(c *cobra.Command, given []string) error {
			cl, n, err := p.network(c.Context(), given)
			if err != nil {
				return err
			}
			recallLastBackup(c.Context(), cl, n)
			now := time.Now()
			if err := printStatus(p.out, n, cl.ageOf(c.Context(), n, now), now); err != nil {
				return err
			}
			_, err = io.WriteString(p.out, whoCanRead(c.Context(), n, cmp.Or(url, os.Getenv("SYNOD_URL"))))
			return err
		},
	}
	c.Flags().StringVar(&url, "url", "", "`address` at which you reach the network (default: $SYNOD_URL)")
	return c
}

func printStatus(out io.Writer, n *v1alpha1.Network, a age, now time.Time) error {
	if _, err := io.WriteString(out, a.warning()); err != nil {
		return err
	}
	w := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	s := &a.apply(n).Status
	line := func(name, text string) {
		if text != "" {
			fmt.Fprintf(w, "%s\t%s\n", name, text)
		}
	}
	line("Network", n.Namespace+"/"+n.Name)
	line("Kind", n.Spec.Kind)
	line("State", stateOf(s))
	if s.ObservedTime != nil && a != (age{}) {
		line("Observed", s.ObservedTime.UTC().Format(time.RFC3339)+ago(s.ObservedTime, now))
	}
	line("Address", s.Endpoint)
	line("Release", s.Release)
	if s.CertificatesNotAfter != nil {
		line("Certificates", "valid until "+s.CertificatesNotAfter.UTC().Format(time.DateOnly)+in(s.CertificatesNotAfter.Sub(now)))
	}
	if s.LastBackup != "" {
		line("Last backup", s.LastBackup+ago(s.LastBackupTime, now))
	} else if s.State != "" {
		line("Last backup", "none")
	}
	line("Nodes", fmt.Sprintf("%s of %d ready", a.ready(s.Ready), n.Spec.Nodes))
	if n.Spec.Readers > 0 {
		line("Readers", fmt.Sprintf("%s of %d ready at %s", a.ready(s.ReadyReaders), n.Spec.Readers, cmp.Or(s.ReadersEndpoint, "-")))
	}
	if err := w.Flush(); err != nil {
		return err
	}
	if len(s.Nodes) > 0 {
		fmt.Fprintln(w, "\nNODE\tROLE\tHEALTH\tZONE\tRELEASE")
		for _, node := range s.Nodes {
			fmt.Fprintf(w, "%s\t%s\t%s\t%s\t%s\n", node.Pod, node.Role, node.Health, cmp.Or(node.Zone, "-"), cmp.Or(node.Release, "-"))
		}
		if err := w.Flush(); err != nil {
			return err
		}
	}
	gap := "\n"
	for _, node := range s.Nodes {
		if node.Reason != "" {
			fmt.Fprintln(out, gap+wrap("", node.Pod+": "+node.Reason, ""))
			gap = ""
		}
	}
	fmt.Fprint(out, rebootText(s))
	verb := " is "
	if a.old != "" {
		verb = " was "
	}
	for _, c := range attention(n) {
		fmt.Fprintln(out, "\n"+wrap("", c.Type+verb+c.Status+": "+cmp.Or(c.Message, c.Reason), ""))
		for _, step := range advice(n, c) {
			fmt.Fprintln(out, wrap("  ", step, ` \`)) // only commands are longer than a line
		}
	}
	return nil
}

// width is the number of columns of a narrow terminal.
const width = 80

// wrap breaks a text between words, and indents the later lines further. Each line but the last gets end.
func wrap(indent, text, end string) string {
	var lines []string
	for _, word := range strings.Fields(text) {
		switch last := len(lines) - 1; {
		case last < 0:
			lines = append(lines, indent+word)
		case len(lines[last])+1+len(word)+len(end) <= width:
			lines[last] += " " + word
		default:
			lines = append(lines, indent+"    "+word)
		}
	}
	return strings.Join(lines, end+"\n")
}

func in(d time.Duration) string {
	if d <= 0 {
		return " (expired)"
	}
	return " (" + duration.HumanDuration(d) + ")"
}

func ago(t *metav1.Time, now time.Time) string {
	if t == nil {
		return ""
	}
	if model.Postdated(t.Time, now) {
		return ", an unknown time ago"
	}
	return ", " + duration.HumanDuration(now.Sub(t.Time)) + " ago"
}

// attention returns the conditions that are not as they should be, the most severe first.
func attention(n *v1alpha1.Network) []model.Condition {
	var all []model.Condition
	for _, c := range n.Status.Conditions {
		one := model.Condition{Type: c.Type, Status: string(c.Status), Reason: c.Reason, Message: c.Message}
		one.Rate(map[bool]string{true: model.StateCreating}[n.Status.State == "Creating"])
		if one.Severity != model.SeverityOk {
			all = append(all, one)
		}
	}
	slices.SortStableFunc(all, func(a, b model.Condition) int {
		return slices.Index(model.Severities, b.Severity) - slices.Index(model.Severities, a.Severity)
	})
	// Only this condition says why an operation failed, or why none has begun: there may be no such release.
	c := meta.FindStatusCondition(n.Status.Conditions, "Ready")
	if c == nil || c.Status != metav1.ConditionFalse || c.Message == "" || slices.ContainsFunc(all, func(one model.Condition) bool { return one.Message == c.Message }) {
		return all
	}
	return append([]model.Condition{{Type: c.Type, Status: string(c.Status), Reason: c.Reason, Message: c.Message}}, all...)
}

// advice returns what a user can do about a condition: sentences and commands, one on each line.
func advice(n *v1alpha1.Network, c model.Condition) []string {
	of := n.Name + " -n " + n.Namespace
	change := func(spec string) string {
		return "kubectl patch snet " + of + " --type merge -p '{\"spec\":{" + spec + "}}'"
	}
	largerDisks := []string{"To give its nodes larger disks:", change(`"storage":{"size":"SIZE"}`)}
	listDisks := []string{"To see these disks:", "kubectl synod disks list -n " + n.Namespace}
	const eachMember = "Each member runs, with their own keys and name:"
	as := " --as member0 --url https://" + n.Status.Endpoint
	fetchCertificate := func(file string) string {
		return "kubectl get configmap " + n.Name + "-service -n " + n.Namespace + ` -o jsonpath='{.data.service_cert\.pem}' > ` + file
	}
	member := func(command string) []string {
		return []string{eachMember, fetchCertificate("service_cert.pem"), "synod " + command + as + " --service-cert service_cert.pem"}
	}
	// Virtual nodes cannot prove which of them is the recovered service, so somebody has to say it.
	candidate, host := " --fingerprint "+n.Status.Fingerprint, " --host operator"
	if n.Spec.Pod.Attestation != nil {
		candidate, host = " --policy trust.json", ""
	}
	switch c.Type + " " + c.Reason {
	case "Available " + model.ReasonPaused:
		return []string{"To start its nodes:", change(`"running":true`)}
	case "Available " + model.ReasonQuorumLost:
		return []string{"If the lost nodes cannot return:", "kubectl synod recover " + of}
	case "Available " + model.ReasonDisksFound:
		return []string{"If the disks are the newest copy, and their service runs nowhere else:", "kubectl synod recover " + of}
	case "HistoryErased OnKeptDisks":
		return listDisks
	case "Available " + model.ReasonDiskFull, "Degraded " + model.ReasonDiskFull:
		return largerDisks
	case "QuorumAtRisk " + model.ReasonOneMachine, "QuorumAtRisk " + model.ReasonOneZone:
		return []string{"The operator moves a node when there is room. To see their machines:", "kubectl get pods -n " + n.Namespace + " -l " + v1alpha1.LabelNetwork + "=" + n.Name + " -o wide"}
	case "WaitingForMembers MembersToActivate":
		return append(member("member activate --charter "+charterFile(n.Name)),
			"The founder has the charter from kubectl synod create or charter.")
	case "WaitingForMembers MembersToOpen", "WaitingForMembers ReleaseApproval":
		return member("proposal list")
	case "WaitingForMembers OperatorApproval":
		return []string{
			"If the network has members, an administrator gives them the certificate:",
			`kubectl get secret synod-operator-member -n synod -o jsonpath='{.data.cert\.pem}' | base64 -d > operator_cert.pem`,
		}
	case "WaitingForMembers RecoveryVote", "WaitingForMembers RecoveryShares", "SuccessionMissing MembersToSign":
		return []string{
			eachMember, "synod recovery approve" + as + " --service-cert service_cert.pem" + candidate,
			"service_cert.pem is the member's own copy from before the recovery.",
		}
	case "SurvivesReboot KeepersPending", "SurvivesReboot KeepersNotReady":
		return []string{
			"A member without a keeper runs, with their own keys and name:",
			"synod keeper setup" + as + " --dir keeper --policy trust.json" + host,
			"Each member keeps this running, outside this cluster:", "synod keeper run --dir keeper",
		}
	case "Available NoAnswer", "SurvivesReboot NotSealed":
		return []string{"The logs of its nodes may have the reason:", "kubectl synod logs " + of}
	case "OperatorInApplications NotHidden":
		return member("member hide-operator")
	}
	switch c.Type {
	case model.ConditionDisksKept:
		return listDisks
	case model.ConditionDiskLow:
		return largerDisks
	case model.ConditionMemoryLow, model.ConditionStoreFull:
		return []string{
			"To move to nodes with more memory, raise the limit, and then replace each node:",
			change(`"pod":{"resources":{"limits":{"memory":"SIZE"},"requests":{"memory":"SIZE"}}}`),
			"kubectl synod replace " + n.Name + " NODE -n " + n.Namespace,
		}
	case model.ConditionCertsValid:
		return []string{"To renew them now:", "kubectl synod renew " + of}
	case model.ConditionBackupRecent:
		return []string{"To make one now:", "kubectl synod backup " + of}
	case model.ConditionBackupOffServer:
		return []string{
			"To back it up each day, put the access-key and secret-key of a bucket into a Secret, and run:",
			change(`"backup":{"uri":"s3://BUCKET/PREFIX?region=REGION","credentials":{"name":"SECRET"},"every":"24h","keep":7}`),
		}
	case model.ConditionUpgradeAvailable:
		return []string{"To upgrade, name the release:", change(`"release":"RELEASE"`)}
	}
	return nil
}
